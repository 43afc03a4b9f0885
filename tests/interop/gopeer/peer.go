package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	rpc "github.com/libp2p/go-libp2p-gorpc"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
	raftp2p "github.com/libp2p/go-libp2p-raft"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/net/conngater"
)

const (
	applyTimeout   = time.Second
	networkTimeout = 10 * time.Second
	joinTimeout    = 30 * time.Second
	leaderTimeout  = 15 * time.Second
	pollInterval   = 50 * time.Millisecond
)

var errNotStarted = errors.New("raft is not running yet")

// Peer implements a cluster peer's wire protocols.
type Peer struct {
	ctx       context.Context
	name      string
	hasIPFS   bool
	host      host.Host
	gossip    *pubsub.PubSub
	client    *rpc.Client
	metrics   *Metrics
	discovery *Discovery
	state     *State
	raft      *raft.Raft
	store     *raft.InmemStore
	crdt      *Crdt
	blocks    sync.Map
	gater     *conngater.BasicConnectionGater

	rejected    atomic.Int64
	restored    atomic.Int64
	leaderships atomic.Int64
}

// Start configures how raft starts. Exactly one of Peers and Join is set.
type Start struct {
	// The voters of a new cluster. Each of them writes the same first entry.
	Peers []string `json:"peers"`
	// The address of a member to join through.
	Join string `json:"join"`
	// Addresses to connect to at startup.
	Addresses []string `json:"addresses"`

	SnapshotThreshold uint64 `json:"snapshot_threshold"`
	TrailingLogs      uint64 `json:"trailing_logs"`
}

// countingFSM counts the snapshots received from other peers.
type countingFSM struct {
	*raftp2p.FSM
	restored *atomic.Int64
}

func (f countingFSM) Restore(r io.ReadCloser) error {
	f.restored.Add(1)
	return f.FSM.Restore(r)
}

func (p *Peer) start(s Start) error {
	if p.raft != nil {
		return errors.New("raft is already running")
	}
	for _, address := range s.Addresses {
		if _, err := connect(p.ctx, p.host, address); err != nil {
			log.Printf("connecting to %s: %v", address, err)
		}
	}
	if err := p.startRaft(s); err != nil {
		return err
	}
	if err := p.becomeMember(s); err != nil {
		return err
	}
	go p.watchMembership()
	return nil
}

func (p *Peer) becomeMember(s Start) error {
	if s.Join == "" {
		servers := make([]raft.Server, 0, len(s.Peers))
		for _, id := range s.Peers {
			servers = append(servers, raft.Server{Suffrage: raft.Voter, ID: raft.ServerID(id), Address: raft.ServerAddress(id)})
		}
		return p.raft.BootstrapCluster(raft.Configuration{Servers: servers}).Error()
	}
	return p.join(s.Join)
}

func (p *Peer) startRaft(s Start) error {
	transport, err := raftp2p.NewLibp2pTransport(p.host, networkTimeout)
	if err != nil {
		return err
	}
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(p.host.ID().String())
	config.ShutdownOnRemove = false
	config.LogLevel = "INFO"
	config.LogOutput = os.Stderr
	if s.SnapshotThreshold > 0 {
		config.SnapshotThreshold = s.SnapshotThreshold
		config.SnapshotInterval = time.Second
		config.TrailingLogs = s.TrailingLogs
	}
	op := &LogOp{rejected: func(data []byte, err error) {
		p.rejected.Add(1)
		log.Printf("a log entry cannot be decoded: %v: %x", err, data)
	}}
	snapshots := raft.NewInmemSnapshotStore()
	fsm := countingFSM{raftp2p.NewOpLog(p.state, op).FSM(), &p.restored}
	p.store = raft.NewInmemStore()
	p.raft, err = raft.NewRaft(config, fsm, p.store, p.store, snapshots, transport)
	if err != nil {
		return err
	}
	go p.countLeaderships()
	return nil
}

// join asks a member to add this peer. Like a Go cluster peer, this peer then waits until it knows a leader, is a
// voter, and has caught up with the log.
func (p *Peer) join(address string) error {
	ctx, cancel := context.WithTimeout(p.ctx, joinTimeout)
	defer cancel()
	member, err := connect(ctx, p.host, address)
	if err != nil {
		return err
	}
	var id ID
	if err := p.client.CallContext(ctx, member, "Cluster", "PeerAdd", p.host.ID(), &id); err != nil {
		return fmt.Errorf("PeerAdd: %w", err)
	}
	for _, a := range id.ClusterPeersAddresses {
		if _, err := connect(ctx, p.host, a.String()); err != nil {
			log.Printf("connecting to %s: %v", a, err)
		}
	}
	for !p.isUpToDate() {
		select {
		case <-ctx.Done():
			return fmt.Errorf("joining: no leader, no vote or no log: %v", p.raft.Stats())
		case <-time.After(pollInterval):
		}
	}
	return nil
}

func (p *Peer) isUpToDate() bool {
	_, leader := p.raft.LeaderWithID()
	return leader != "" && p.isVoter() && p.raft.LastIndex() > 0 && p.raft.AppliedIndex() == p.raft.LastIndex()
}

func (p *Peer) isVoter() bool {
	for _, server := range p.servers() {
		if server.ID == raft.ServerID(p.host.ID().String()) {
			return server.Suffrage == raft.Voter
		}
	}
	return false
}

func (p *Peer) servers() []raft.Server {
	if p.raft == nil {
		return nil
	}
	future := p.raft.GetConfiguration()
	if future.Error() != nil {
		return nil
	}
	return future.Configuration().Servers
}

func (p *Peer) members() []peer.ID {
	servers := p.servers()
	out := make([]peer.ID, 0, len(servers))
	for _, server := range servers {
		if id, err := peer.Decode(string(server.ID)); err == nil {
			out = append(out, id)
		}
	}
	return out
}

// watchMembership exits once this peer is removed. Go peers do the same, checking every five seconds.
func (p *Peer) watchMembership() {
	for range time.Tick(time.Second) {
		isMember := false
		for _, id := range p.members() {
			isMember = isMember || id == p.host.ID()
		}
		if !isMember {
			log.Print("no longer a member: exiting")
			os.Exit(0)
		}
	}
}

func (p *Peer) countLeaderships() {
	changes := make(chan raft.Observation, 16)
	p.raft.RegisterObserver(raft.NewObserver(changes, false, func(o *raft.Observation) bool {
		_, ok := o.Data.(raft.LeaderObservation)
		return ok
	}))
	for change := range changes {
		if leader, _ := change.Data.(raft.LeaderObservation); leader.LeaderID != "" {
			p.leaderships.Add(1)
		}
	}
}

// onLeader applies a change locally if this peer is the leader, and otherwise forwards it to the leader.
func (p *Peer) onLeader(ctx context.Context, method string, arg any, here func() error) error {
	if p.raft == nil {
		return errNotStarted
	}
	if p.raft.State() == raft.Leader {
		return here()
	}
	leader, err := p.waitForLeader(ctx)
	if err != nil {
		return err
	}
	if leader == p.host.ID() {
		return here()
	}
	return p.client.CallContext(ctx, leader, "Consensus", method, arg, &struct{}{})
}

// waitForLeader uses the same timeout and error message as real cluster peers.
func (p *Peer) waitForLeader(ctx context.Context) (peer.ID, error) {
	ctx, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	for {
		if _, leader := p.raft.LeaderWithID(); leader != "" {
			return peer.Decode(string(leader))
		}
		select {
		case <-ctx.Done():
			return "", fmt.Errorf("timed out waiting for leader: %w", ctx.Err())
		case <-time.After(pollInterval):
		}
	}
}

func (p *Peer) commit(entry Entry) error {
	var buf bytes.Buffer
	op := LogOp{Entry: entry}
	if err := op.Marshal(&buf); err != nil {
		return err
	}
	return p.raft.Apply(buf.Bytes(), applyTimeout).Error()
}

func (p *Peer) pinset(ctx context.Context) (*State, error) {
	if p.crdt != nil {
		return p.crdt.pinset(ctx)
	}
	return p.state, nil
}

func (p *Peer) logPin(ctx context.Context, pin Pin) error {
	if p.crdt != nil {
		return p.crdt.put(ctx, pin)
	}
	return p.onLeader(ctx, "LogPin", pin, func() error { return p.commit(Entry{Pin: pin, Type: opPin}) })
}

func (p *Peer) logUnpin(ctx context.Context, pin Pin) error {
	if p.crdt != nil {
		return p.crdt.remove(ctx, pin.Cid)
	}
	return p.onLeader(ctx, "LogUnpin", pin, func() error { return p.commit(Entry{Pin: pin, Type: opUnpin}) })
}

func (p *Peer) addPeer(ctx context.Context, id peer.ID) error {
	return p.onLeader(ctx, "AddPeer", id, func() error {
		return p.raft.AddVoter(raft.ServerID(id.String()), raft.ServerAddress(id.String()), 0, 0).Error()
	})
}

func (p *Peer) rmPeer(ctx context.Context, id peer.ID) error {
	return p.onLeader(ctx, "RmPeer", id, func() error {
		return p.raft.RemoveServer(raft.ServerID(id.String()), 0, 0).Error()
	})
}

func (p *Peer) id() ID {
	self := p.host.ID()
	out := ID{
		ID:          self,
		Version:     "1.1.6+gopeer",
		RPCProtocol: string(rpcProtocol),
		PeerName:    p.name,
		IPFS:        IPFSID{Error: "this peer has no IPFS"},
	}
	if p.hasIPFS {
		out.IPFS = IPFSID{ID: self}
	}
	for _, a := range p.host.Addrs() {
		out.Addresses = append(out.Addresses, withPeer(a, self))
	}
	for _, member := range p.members() {
		out.ClusterPeers = append(out.ClusterPeers, member)
		if member == self {
			continue
		}
		for _, a := range p.host.Peerstore().Addrs(member) {
			out.ClusterPeersAddresses = append(out.ClusterPeersAddresses, withPeer(a, member))
		}
	}
	return out
}
