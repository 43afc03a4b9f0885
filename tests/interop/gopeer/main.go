// gopeer speaks the IPFS Cluster wire protocols, using the same public Go modules as real Go peers. Tests run it
// alongside this repository's peers. It keeps nothing on disk and pins nothing.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/libp2p/go-libp2p/p2p/net/conngater"
)

func main() {
	secret := flag.String("secret", "", "64 hex digits")
	identity := flag.String("identity", "", "identity.json to use instead of a new key")
	listen := flag.String("listen", "/ip4/127.0.0.1/tcp/0", "multiaddress to listen on")
	name := flag.String("name", "gopeer", "name of this peer")
	every := flag.Duration("metrics", 15*time.Second, "how often metrics are published")
	discovery := flag.String("mdns", "off", "off, look (discover peers without dialing them) or dial")
	heartbeat := flag.Duration("heartbeat", 10*time.Second, "interval of gossipsub heartbeats")
	hasIPFS := flag.Bool("ipfs", false, "report a working IPFS node, so that other peers send uploads here")
	flag.Parse()
	log.SetFlags(log.Lmicroseconds)
	if err := run(*secret, *identity, *listen, *name, *discovery, *every, *heartbeat, *hasIPFS); err != nil {
		log.Fatal(err)
	}
}

func run(secret, identity, listen, name, discovery string, every, heartbeat time.Duration, hasIPFS bool) error {
	ctx := context.Background()
	gater, err := conngater.NewBasicConnectionGater(nil)
	if err != nil {
		return err
	}
	host, gossip, err := newHost(ctx, secret, identity, listen, heartbeat, gater)
	if err != nil {
		return err
	}
	p := &Peer{ctx: ctx, name: name, hasIPFS: hasIPFS, host: host, gossip: gossip, gater: gater, state: newState()}
	if err := serveRPC(p); err != nil {
		return err
	}
	if p.metrics, err = startMetrics(p, every); err != nil {
		return err
	}
	if p.discovery, err = startDiscovery(p, discovery); err != nil {
		return err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	addresses := []string{}
	for _, address := range host.Addrs() {
		addresses = append(addresses, withPeer(address, host.ID()).String())
	}
	ready := map[string]any{"id": host.ID().String(), "addresses": addresses, "control": "http://" + listener.Addr().String()}
	if err := json.NewEncoder(os.Stdout).Encode(ready); err != nil {
		return err
	}
	go func() {
		// Exit when the parent process closes our standard input.
		_, _ = io.Copy(io.Discard, os.Stdin)
		os.Exit(0)
	}()
	return http.Serve(listener, control(p))
}
