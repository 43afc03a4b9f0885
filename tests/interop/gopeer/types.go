package main

import (
	"time"

	"github.com/ipfs/go-cid"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
)

// Cluster RPC types, with their wire keys, in the field order that Go peers write.

// Cid is written as its bytes, and as nil when it is undefined.
type Cid struct{ cid.Cid }

func (c Cid) MarshalBinary() ([]byte, error) {
	if !c.Defined() {
		return nil, nil
	}
	return c.Bytes(), nil
}

func (c *Cid) UnmarshalBinary(data []byte) error {
	got, err := cid.Cast(data)
	if err != nil {
		return err
	}
	c.Cid = got
	return nil
}

// Addr is a multiaddress, written as its bytes.
type Addr struct{ ma.Multiaddr }

func (a Addr) MarshalBinary() ([]byte, error) {
	if a.Multiaddr == nil {
		return nil, nil
	}
	return a.Multiaddr.MarshalBinary()
}

func (a *Addr) UnmarshalBinary(data []byte) error {
	got, err := ma.NewMultiaddrBytes(data)
	if err != nil {
		return err
	}
	a.Multiaddr = got
	return nil
}

type PinOptions struct {
	ReplMin         int               `codec:"rn,omitempty"`
	ReplMax         int               `codec:"rx,omitempty"`
	Name            string            `codec:"n,omitempty"`
	Mode            int               `codec:"o,omitempty"`
	ShardSize       uint64            `codec:"s,omitempty"`
	UserAllocations []peer.ID         `codec:"ua,omitempty"`
	ExpireAt        time.Time         `codec:"e,omitempty"`
	Metadata        map[string]string `codec:"m,omitempty"`
	PinUpdate       Cid               `codec:"pu,omitempty"`
	Origins         []Addr            `codec:"g,omitempty"`
}

type Pin struct {
	PinOptions
	Cid         Cid       `codec:"c"`
	Type        uint64    `codec:"t,omitempty"`
	Allocations []peer.ID `codec:"a,omitempty"`
	MaxDepth    int       `codec:"d,omitempty"`
	Reference   *Cid      `codec:"r,omitempty"`
	Timestamp   time.Time `codec:"i,omitempty"`
}

const (
	typeData      = 2
	typeShard     = 16
	modeRecursive = 0
	modeDirect    = 1
	depthInfinite = -1

	statusPinned = 16
	statusRemote = 256
	statusUnpin  = 128
)

type PinInfo struct {
	Cid         Cid               `codec:"c"`
	Name        string            `codec:"m,omitempty"`
	Peer        peer.ID           `codec:"p,omitempty"`
	Allocations []peer.ID         `codec:"o,omitempty"`
	Origins     []Addr            `codec:"g,omitempty"`
	Created     time.Time         `codec:"t,omitempty"`
	Metadata    map[string]string `codec:"md,omitempty"`
	PinInfoShort
}

type PinInfoShort struct {
	PeerName      string    `codec:"pn,omitempty"`
	IPFS          peer.ID   `codec:"i,omitempty"`
	IPFSAddresses []Addr    `codec:"ia,omitempty"`
	Status        int       `codec:"st,omitempty"`
	Since         time.Time `codec:"ts,omitempty"`
	Error         string    `codec:"e,omitempty"`
	AttemptCount  int       `codec:"a,omitempty"`
	Priority      bool      `codec:"y,omitempty"`
}

type IPFSID struct {
	ID        peer.ID `codec:"i,omitempty"`
	Addresses []Addr  `codec:"a,omitempty"`
	Error     string  `codec:"e,omitempty"`
}

type ID struct {
	ID                    peer.ID   `codec:"i,omitempty"`
	Addresses             []Addr    `codec:"a,omitempty"`
	ClusterPeers          []peer.ID `codec:"cp,omitempty"`
	ClusterPeersAddresses []Addr    `codec:"cpa,omitempty"`
	Version               string    `codec:"v,omitempty"`
	Commit                string    `codec:"c,omitempty"`
	RPCProtocol           string    `codec:"rv,omitempty"`
	Error                 string    `codec:"e,omitempty"`
	IPFS                  IPFSID    `codec:"ip,omitempty"`
	PeerName              string    `codec:"pn,omitempty"`
}

type Metric struct {
	Name          string  `codec:"n,omitempty"`
	Peer          peer.ID `codec:"p,omitempty"`
	Value         string  `codec:"v,omitempty"`
	Expire        int64   `codec:"e,omitempty"`
	Valid         bool    `codec:"d,omitempty"`
	Weight        int64   `codec:"w,omitempty"`
	Partitionable bool    `codec:"o,omitempty"`
	ReceivedAt    int64   `codec:"t,omitempty"`
}

type NodeWithMeta struct {
	Data    []byte `codec:"d,omitempty"`
	Cid     Cid    `codec:"c,omitempty"`
	CumSize uint64 `codec:"s,omitempty"`
}

type Version struct {
	Version string `codec:"v"`
}
