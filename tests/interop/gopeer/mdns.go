package main

import (
	"log"
	"sync"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/discovery/mdns"
)

// The mDNS service name of cluster peers.
const mdnsService = "_ipfs-cluster-discovery._udp"

// Discovery records the peers found by mDNS and optionally dials them, as Go peers do.
type Discovery struct {
	peer  *Peer
	dials bool

	mu    sync.Mutex
	found map[peer.ID][]string
}

// startDiscovery announces this peer over mDNS and browses for other peers. Mode "dial" also dials the peers found,
// "look" only records them, and "off" disables mDNS.
func startDiscovery(p *Peer, mode string) (*Discovery, error) {
	d := &Discovery{peer: p, dials: mode == "dial", found: map[peer.ID][]string{}}
	if mode == "off" {
		return d, nil
	}
	return d, mdns.NewMdnsService(p.host, mdnsService, d).Start()
}

func (d *Discovery) HandlePeerFound(info peer.AddrInfo) {
	addresses := []string{}
	for _, a := range info.Addrs {
		addresses = append(addresses, withPeer(a, info.ID).String())
	}
	d.mu.Lock()
	d.found[info.ID] = addresses
	d.mu.Unlock()
	if !d.dials {
		return
	}
	for _, address := range addresses {
		if _, err := connect(d.peer.ctx, d.peer.host, address); err != nil {
			log.Printf("connecting to %s, which mDNS has found: %v", address, err)
		}
	}
}

func (d *Discovery) list() map[string][]string {
	d.mu.Lock()
	defer d.mu.Unlock()
	out := map[string][]string{}
	for id, addresses := range d.found {
		out[id.String()] = addresses
	}
	return out
}
