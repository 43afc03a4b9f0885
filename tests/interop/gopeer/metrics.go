package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"strconv"
	"sync"
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/ugorji/go/codec"
)

const metricTTL = 30 * time.Second

// Metrics publishes this peer's metrics and keeps the latest from every peer.
type Metrics struct {
	peer  *Peer
	topic *pubsub.Topic

	mu       sync.Mutex
	latest   map[string]map[peer.ID]Metric
	received map[string]int
}

func startMetrics(p *Peer, every time.Duration) (*Metrics, error) {
	topic, err := p.gossip.Join(metricsTopic)
	if err != nil {
		return nil, err
	}
	subscription, err := topic.Subscribe()
	if err != nil {
		return nil, err
	}
	m := &Metrics{peer: p, topic: topic, latest: map[string]map[peer.ID]Metric{}, received: map[string]int{}}
	go m.receive(subscription)
	go m.publishAll(every)
	return m, nil
}

func (m *Metrics) receive(subscription *pubsub.Subscription) {
	for {
		message, err := subscription.Next(m.peer.ctx)
		if err != nil {
			return
		}
		var metric Metric
		if err := codec.NewDecoder(bytes.NewReader(message.Data), &codec.MsgpackHandle{}).Decode(&metric); err != nil {
			log.Printf("a metric from %s cannot be decoded: %v: %x", message.GetFrom(), err, message.Data)
			continue
		}
		metric.ReceivedAt = time.Now().UnixNano()
		m.mu.Lock()
		if m.latest[metric.Name] == nil {
			m.latest[metric.Name] = map[peer.ID]Metric{}
		}
		m.latest[metric.Name][metric.Peer] = metric
		m.received[metric.Name+" "+metric.Peer.String()]++
		m.mu.Unlock()
	}
}

func (m *Metrics) publishAll(every time.Duration) {
	for {
		for _, metric := range m.own() {
			if err := m.publish(metric); err != nil {
				log.Printf("publishing %s: %v", metric.Name, err)
			}
		}
		select {
		case <-m.peer.ctx.Done():
			return
		case <-time.After(every):
		}
	}
}

func (m *Metrics) own() []Metric {
	const free = 1 << 40
	ping, _ := json.Marshal(map[string]string{"peer_name": m.peer.name})
	metrics := []Metric{
		{Name: "ping", Value: string(ping)},
		{Name: "freespace", Value: strconv.Itoa(free), Weight: free},
		{Name: "pinqueue", Value: "0"},
		{Name: "tag:group", Value: "default", Partitionable: true},
	}
	for i := range metrics {
		metrics[i].Peer = m.peer.host.ID()
		metrics[i].Valid = true
		metrics[i].Expire = time.Now().Add(metricTTL).UnixNano()
	}
	return metrics
}

func (m *Metrics) publish(metric Metric) error {
	var buf bytes.Buffer
	if err := codec.NewEncoder(&buf, &codec.MsgpackHandle{}).Encode(metric); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(m.peer.ctx, time.Second)
	defer cancel()
	return m.topic.Publish(ctx, buf.Bytes())
}

// list returns the latest valid metric of each peer.
func (m *Metrics) list(name string) []map[string]any {
	m.mu.Lock()
	defer m.mu.Unlock()
	out := []map[string]any{}
	for id, metric := range m.latest[name] {
		if !metric.Valid || metric.Expire < time.Now().UnixNano() {
			continue
		}
		out = append(out, map[string]any{
			"name": metric.Name, "peer": id.String(), "value": metric.Value, "expire": fmt.Sprint(metric.Expire),
			"valid": metric.Valid, "weight": metric.Weight, "partitionable": metric.Partitionable,
			"received": m.received[name+" "+id.String()],
		})
	}
	return out
}
