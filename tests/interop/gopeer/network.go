package main

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/libp2p/go-libp2p"
	dht "github.com/libp2p/go-libp2p-kad-dht"
	dual "github.com/libp2p/go-libp2p-kad-dht/dual"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
	pb "github.com/libp2p/go-libp2p-pubsub/pb"
	"github.com/libp2p/go-libp2p/core/connmgr"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/host/routed"
	"github.com/libp2p/go-libp2p/p2p/security/noise"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
	ma "github.com/multiformats/go-multiaddr"
)

const metricsTopic = "monitor.metrics"

// loadKey reads the private key from an identity.json. Without a file, it generates one.
func loadKey(file string) (crypto.PrivKey, error) {
	if file == "" {
		key, _, err := crypto.GenerateEd25519Key(nil)
		return key, err
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var identity struct {
		PrivateKey []byte `json:"private_key"`
	}
	if err := json.Unmarshal(text, &identity); err != nil {
		return nil, err
	}
	return crypto.UnmarshalPrivateKey(identity.PrivateKey)
}

// newHost creates a host like a Go cluster peer's: TCP on a private network, noise, yamux, both DHTs, gossipsub.
func newHost(ctx context.Context, secret, identity, listen string, heartbeat time.Duration, gater connmgr.ConnectionGater) (host.Host, *pubsub.PubSub, error) {
	psk, err := hex.DecodeString(secret)
	if err != nil || len(psk) != 32 {
		return nil, nil, fmt.Errorf("the secret must be 64 hex digits")
	}
	key, err := loadKey(identity)
	if err != nil {
		return nil, nil, err
	}
	bare, err := libp2p.New(
		libp2p.Identity(key),
		libp2p.ListenAddrStrings(listen),
		libp2p.PrivateNetwork(psk),
		libp2p.NoTransports,
		libp2p.Transport(tcp.NewTCPTransport),
		libp2p.Security(noise.ID, noise.New),
		libp2p.DisableRelay(),
		libp2p.ConnectionGater(gater),
	)
	if err != nil {
		return nil, nil, err
	}
	// Accept all addresses: tests only use loopback addresses, which the LAN DHT filters out by default.
	all := func(addresses []ma.Multiaddr) []ma.Multiaddr { return addresses }
	routing, err := dual.New(ctx, bare, dual.DHTOption(dht.Concurrency(10)), dual.LanDHTOption(dht.AddressFilter(all)))
	if err != nil {
		return nil, nil, err
	}
	h := routedhost.Wrap(bare, routing)
	gossip, err := newGossip(ctx, h, heartbeat)
	return h, gossip, err
}

func newGossip(ctx context.Context, h host.Host, heartbeat time.Duration) (*pubsub.PubSub, error) {
	params := pubsub.DefaultGossipSubParams()
	const factor = 4
	params.D *= factor
	params.Dlo *= factor
	params.Dhi *= factor
	params.Dscore *= factor
	params.Dout *= factor
	params.Dlazy *= factor
	params.HeartbeatInterval = heartbeat
	params.HistoryLength = 6
	params.HistoryGossip = 2
	params.MaxIHaveLength = 10_000
	return pubsub.NewGossipSub(ctx, h,
		pubsub.WithMessageSigning(true),
		pubsub.WithStrictSignatureVerification(true),
		pubsub.WithPeerExchange(true),
		pubsub.WithFloodPublish(false),
		pubsub.WithMessageIdFn(messageID),
		pubsub.WithPeerOutboundQueueSize(128),
		pubsub.WithValidateQueueSize(128),
		pubsub.WithGossipSubParams(params),
		pubsub.WithSeenMessagesTTL(30*time.Minute),
	)
}

// messageID is the first 16 bytes of the sender's id, followed by the sequence number.
func messageID(message *pb.Message) string {
	from := message.GetFrom()
	return string(from[:min(16, len(from))]) + string(message.GetSeqno())
}

// connect dials an address ending in /p2p/ID and keeps it in the peerstore for a day.
func connect(ctx context.Context, h host.Host, address string) (peer.ID, error) {
	info, err := peer.AddrInfoFromString(address)
	if err != nil {
		return "", err
	}
	h.Peerstore().AddAddrs(info.ID, info.Addrs, 24*time.Hour)
	return info.ID, h.Connect(ctx, *info)
}

// cut closes the connections to the peer at this address, and refuses new ones until link is called.
func (p *Peer) cut(address string) error {
	info, err := peer.AddrInfoFromString(address)
	if err != nil {
		return err
	}
	return errors.Join(p.gater.BlockPeer(info.ID), p.host.Network().ClosePeer(info.ID))
}

func (p *Peer) link(address string) error {
	info, err := peer.AddrInfoFromString(address)
	if err != nil {
		return err
	}
	if err := p.gater.UnblockPeer(info.ID); err != nil {
		return err
	}
	_, err = connect(p.ctx, p.host, address)
	return err
}
