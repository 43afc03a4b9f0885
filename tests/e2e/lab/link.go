// This program connects pairs of network interfaces like a long-distance link, adding latency and packet loss. Each
// line of its standard input sets the latency per frame, such as "20ms", and is echoed once it is in effect. It exits
// when its standard input closes.
package main

import (
	"bufio"
	"flag"
	"fmt"
	"log"
	"math/rand"
	"os"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"
)

const (
	// Linux socket options that package syscall lacks.
	packetVnetHdr        = 15
	packetIgnoreOutgoing = 23
	// Size of the virtio offload header that precedes each frame. The header is forwarded too, because locally
	// generated frames would otherwise arrive with a wrong checksum.
	vnetHeader = 10
	frameMax   = vnetHeader + 1<<16
	// Maximum frames in flight. Any more are dropped, as in a router.
	queueMax = 10_000
	// Size of a socket's buffers. With the default, a burst would lose frames whenever this program waits for a CPU.
	socketBuffer = 32 << 20
)

type frame struct {
	due   time.Time
	bytes []byte
}

// The latency per frame, in nanoseconds.
var delay atomic.Int64

func main() {
	loss := flag.Float64("loss", 0, "fraction of frames to drop")
	seed := flag.Int64("seed", 1, "random seed for choosing the dropped frames")
	flag.Parse()
	if flag.NArg()%2 != 0 {
		log.Fatal("interfaces must be given in pairs")
	}
	for i := 0; i < flag.NArg(); i += 2 {
		near, far := open(flag.Arg(i)), open(flag.Arg(i+1))
		go carry(near, far, *loss, rand.New(rand.NewSource(*seed+int64(i))))
		go carry(far, near, *loss, rand.New(rand.NewSource(*seed+int64(i+1))))
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		next, err := time.ParseDuration(lines.Text())
		if err != nil {
			log.Fatal(err)
		}
		delay.Store(int64(next))
		fmt.Println(next)
	}
}

// open returns a raw socket that receives and sends the frames of an interface.
func open(name string) int {
	every := uint16(syscall.ETH_P_ALL<<8 | syscall.ETH_P_ALL>>8)
	socket, err := syscall.Socket(syscall.AF_PACKET, syscall.SOCK_RAW, int(every))
	if err != nil {
		log.Fatal(err)
	}
	for _, option := range []int{packetVnetHdr, packetIgnoreOutgoing} {
		if err := syscall.SetsockoptInt(socket, syscall.SOL_PACKET, option, 1); err != nil {
			log.Fatal(err)
		}
	}
	for _, option := range []int{syscall.SO_RCVBUFFORCE, syscall.SO_SNDBUFFORCE} {
		if err := syscall.SetsockoptInt(socket, syscall.SOL_SOCKET, option, socketBuffer); err != nil {
			log.Fatal(err)
		}
	}
	// Look up the interface index with an ioctl, because importing package net adds half a minute to the build.
	var request struct {
		name  [syscall.IFNAMSIZ]byte
		index int32
		_     [20]byte
	}
	copy(request.name[:], name)
	asked := uintptr(unsafe.Pointer(&request))
	if _, _, code := syscall.Syscall(syscall.SYS_IOCTL, uintptr(socket), syscall.SIOCGIFINDEX, asked); code != 0 {
		log.Fatal(name, ": ", code)
	}
	if err := syscall.Bind(socket, &syscall.SockaddrLinklayer{Protocol: every, Ifindex: int(request.index)}); err != nil {
		log.Fatal(err)
	}
	return socket
}

func carry(from, to int, loss float64, random *rand.Rand) {
	queue := make(chan frame, queueMax)
	go func() {
		for next := range queue {
			time.Sleep(time.Until(next.due))
			// Writes to an interface that is down fail, which is just more packet loss.
			_, _ = syscall.Write(to, next.bytes)
		}
	}()
	buffer := make([]byte, frameMax)
	for {
		length, err := syscall.Read(from, buffer)
		if err != nil || random.Float64() < loss {
			continue
		}
		select {
		case queue <- frame{time.Now().Add(time.Duration(delay.Load())), append([]byte{}, buffer[:length]...)}:
		default:
		}
	}
}
