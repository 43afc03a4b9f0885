package main

import (
	"context"
	"time"

	rpc "github.com/libp2p/go-libp2p-gorpc"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	ma "github.com/multiformats/go-multiaddr"
)

const rpcProtocol protocol.ID = "/ipfscluster/1.0/rpc"

func withPeer(address ma.Multiaddr, id peer.ID) Addr {
	tail, err := ma.NewComponent("p2p", id.String())
	if err != nil {
		return Addr{address}
	}
	return Addr{address.Encapsulate(tail)}
}

// serveRPC registers the services that other peers call.
func serveRPC(p *Peer) error {
	server := rpc.NewServer(p.host, rpcProtocol)
	services := map[string]any{
		"Cluster":       &clusterService{p},
		"Consensus":     &consensusService{p},
		"IPFSConnector": &connectorService{p},
		"PinTracker":    &trackerService{p},
	}
	for name, service := range services {
		if err := server.RegisterName(name, service); err != nil {
			return err
		}
	}
	p.client = rpc.NewClientWithServer(p.host, rpcProtocol, server)
	return nil
}

type clusterService struct{ peer *Peer }

func (s *clusterService) ID(_ context.Context, _ struct{}, out *ID) error {
	*out = s.peer.id()
	return nil
}

func (s *clusterService) IDStream(_ context.Context, _ <-chan struct{}, out chan<- ID) error {
	defer close(out)
	out <- s.peer.id()
	return nil
}

func (s *clusterService) Version(_ context.Context, _ struct{}, out *Version) error {
	out.Version = s.peer.id().Version
	return nil
}

func (s *clusterService) Peers(ctx context.Context, _ <-chan struct{}, out chan<- ID) error {
	defer close(out)
	for _, id := range s.peer.everyID(ctx) {
		out <- id
	}
	return nil
}

// PeerAdd adds the peer and returns the ID that it reports.
func (s *clusterService) PeerAdd(ctx context.Context, id peer.ID, out *ID) error {
	if err := s.peer.addPeer(ctx, id); err != nil {
		return err
	}
	return s.peer.client.CallContext(ctx, id, "Cluster", "ID", struct{}{}, out)
}

func (s *clusterService) PeerRemove(ctx context.Context, id peer.ID, _ *struct{}) error {
	return s.peer.rmPeer(ctx, id)
}

type consensusService struct{ peer *Peer }

func (s *consensusService) LogPin(ctx context.Context, pin Pin, _ *struct{}) error {
	return s.peer.logPin(ctx, pin)
}

func (s *consensusService) LogUnpin(ctx context.Context, pin Pin, _ *struct{}) error {
	return s.peer.logUnpin(ctx, pin)
}

func (s *consensusService) AddPeer(ctx context.Context, id peer.ID, _ *struct{}) error {
	return s.peer.addPeer(ctx, id)
}

func (s *consensusService) RmPeer(ctx context.Context, id peer.ID, _ *struct{}) error {
	return s.peer.rmPeer(ctx, id)
}

type trackerService struct{ peer *Peer }

func (s *trackerService) Status(_ context.Context, c Cid, out *PinInfo) error {
	*out = s.peer.pinInfo(c)
	return nil
}

func (s *trackerService) StatusAll(_ context.Context, filters <-chan int, out chan<- PinInfo) error {
	defer close(out)
	filter := <-filters
	pins, err := s.peer.state.list()
	if err != nil {
		return err
	}
	for _, pin := range pins {
		if info := s.peer.pinInfo(pin.Cid); filter == 0 || filter&info.Status != 0 {
			out <- info
		}
	}
	return nil
}

// pinInfo reports every pin allocated to this peer as pinned.
func (p *Peer) pinInfo(c Cid) PinInfo {
	pin, ok := p.state.get(c)
	status := statusUnpin
	if ok {
		status = statusRemote
		for _, id := range pin.Allocations {
			if id == p.host.ID() {
				status = statusPinned
			}
		}
		if len(pin.Allocations) == 0 {
			status = statusPinned
		}
	}
	return PinInfo{
		Cid:          c,
		Name:         pin.Name,
		Peer:         p.host.ID(),
		Allocations:  pin.Allocations,
		Origins:      pin.Origins,
		Created:      pin.Timestamp,
		Metadata:     pin.Metadata,
		PinInfoShort: PinInfoShort{PeerName: p.name, Status: status, Since: time.Now()},
	}
}

// everyID requests the ID of every member. Unreachable members are listed with the error.
func (p *Peer) everyID(ctx context.Context) []ID {
	ctx, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	var out []ID
	for _, member := range p.members() {
		args := make(chan struct{})
		close(args)
		replies := make(chan ID, 2)
		err := p.client.Stream(ctx, member, "Cluster", "IDStream", args, replies)
		id, ok := <-replies
		if !ok {
			id = ID{ID: member, Error: "no response"}
			if err != nil {
				id.Error = err.Error()
			}
		}
		out = append(out, id)
	}
	return out
}
