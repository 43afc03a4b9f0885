package main

import (
	"context"
	"crypto/md5"
	"errors"
	"slices"
	"sync"
	"time"

	ipfslite "github.com/hsanjuan/ipfs-lite"
	"github.com/ipfs/go-cid"
	"github.com/ipfs/go-datastore"
	"github.com/ipfs/go-datastore/query"
	dssync "github.com/ipfs/go-datastore/sync"
	crdt "github.com/ipfs/go-ds-crdt"
	ipld "github.com/ipfs/go-ipld-format"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/multiformats/go-multihash"
)

// CrdtStart configures crdt mode, which a peer runs instead of raft.
type CrdtStart struct {
	// The authors whose broadcasts are accepted, besides this peer.
	Trusted []peer.ID `json:"trusted"`
}

// Crdt is a pinset in go-ds-crdt, with the topic and the keys of a cluster of the default name.
type Crdt struct {
	store *crdt.Datastore
	nodes *countingDAG
}

func startCrdt(p *Peer, s CrdtStart) (*Crdt, error) {
	memory := func() datastore.Batching { return dssync.MutexWrap(datastore.NewMapDatastore()) }
	// Cluster peers never search for providers, so there is nothing to announce either.
	ipfs, err := ipfslite.New(p.ctx, memory(), nil, p.host, nil, &ipfslite.Config{ReprovideInterval: -1})
	if err != nil {
		return nil, err
	}
	c := &Crdt{nodes: &countingDAG{Peer: ipfs, distance: map[cid.Cid]int{}}}
	digest := md5.Sum([]byte("ipfs-cluster"))
	hash, err := multihash.Encode(digest[:], multihash.MD5)
	if err != nil {
		return nil, err
	}
	topic := multihash.Multihash(hash).B58String()
	trusted := append(s.Trusted, p.host.ID())
	err = p.gossip.RegisterTopicValidator(topic, func(_ context.Context, _ peer.ID, message *pubsub.Message) bool {
		return slices.Contains(trusted, message.GetFrom())
	})
	if err != nil {
		return nil, err
	}
	broadcaster, err := crdt.NewPubSubBroadcaster(p.ctx, p.gossip, topic)
	if err != nil {
		return nil, err
	}
	options := crdt.DefaultOptions()
	options.NumWorkers = 50
	// A minute in real peers, which send nothing on a new connection.
	options.RebroadcastInterval = 250 * time.Millisecond
	c.store, err = crdt.New(memory(), datastore.NewKey("c"), c.nodes, broadcaster, options)
	return c, err
}

func crdtKey(c Cid) datastore.Key {
	return datastore.NewKey(pinKey.EncodeToString(c.Bytes()))
}

func (c *Crdt) put(ctx context.Context, pin Pin) error {
	return c.store.Put(ctx, crdtKey(pin.Cid), encodeStored(pin))
}

func (c *Crdt) remove(ctx context.Context, id Cid) error {
	return c.store.Delete(ctx, crdtKey(id))
}

// pinset returns a copy of the winning records.
func (c *Crdt) pinset(ctx context.Context) (*State, error) {
	results, err := c.store.Query(ctx, query.Query{})
	if err != nil {
		return nil, err
	}
	entries, err := results.Rest()
	state := newState()
	for _, entry := range entries {
		key, malformed := pinKey.DecodeString(entry.Key[1:])
		err = errors.Join(err, malformed)
		state.pins[string(key)] = entry.Value
	}
	return state, err
}

func (c *Crdt) status(ctx context.Context) map[string]any {
	height := c.store.InternalStats(ctx).MaxHeight
	return map[string]any{"height": height, "dirty": c.store.IsDirty(ctx), "roundTrips": c.nodes.roundTrips()}
}

// countingDAG measures how parallel a sync is, regardless of the machine's speed. A node is one round trip further
// than the node whose link caused its first request.
type countingDAG struct {
	*ipfslite.Peer

	mu       sync.Mutex
	distance map[cid.Cid]int
}

func (d *countingDAG) Session(ctx context.Context) ipld.NodeGetter {
	return countingSession{d.Peer.Session(ctx), d}
}

func (d *countingDAG) arrived(node ipld.Node) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, link := range node.Links() {
		if _, ok := d.distance[link.Cid]; !ok {
			d.distance[link.Cid] = d.distance[node.Cid()] + 1
		}
	}
}

// roundTrips is the length of the longest sequence of fetches in which each had to wait for the one before.
func (d *countingDAG) roundTrips() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	longest := 0
	for _, distance := range d.distance {
		longest = max(longest, distance)
	}
	return longest + 1
}

type countingSession struct {
	ipld.NodeGetter
	dag *countingDAG
}

// GetMany is how go-ds-crdt fetches the links of a node.
func (s countingSession) GetMany(ctx context.Context, cids []cid.Cid) <-chan *ipld.NodeOption {
	out := make(chan *ipld.NodeOption, len(cids)+1)
	go func() {
		defer close(out)
		for result := range s.NodeGetter.GetMany(ctx, cids) {
			if result.Err == nil {
				s.dag.arrived(result.Node)
			}
			out <- result
		}
	}()
	return out
}
