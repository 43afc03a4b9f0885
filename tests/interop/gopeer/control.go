package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/raft"
	"github.com/ipfs/go-cid"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
)

// control returns the HTTP API for tests: the cluster REST routes that they use, plus /raft, /crdt, /blocks, /links and /mdns.
func control(p *Peer) http.Handler {
	mux := http.NewServeMux()
	handle := func(pattern string, serve func(r *http.Request) (any, error)) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			value, err := serve(r)
			if err != nil {
				w.WriteHeader(http.StatusInternalServerError)
				value = map[string]any{"code": 500, "message": err.Error()}
			}
			_ = json.NewEncoder(w).Encode(value)
		})
	}
	handle("GET /id", func(*http.Request) (any, error) { return idJSON(p.id()), nil })
	mux.HandleFunc("GET /allocations", p.listPins)
	handle("POST /pins/{cid}", p.handlePin)
	handle("DELETE /pins/{cid}", p.handleUnpin)
	handle("GET /pins/{cid}", p.handleStatus)
	mux.HandleFunc("GET /peers", p.listPeers)
	handle("POST /peers", p.handleAddPeer)
	handle("DELETE /peers/{id}", p.handleRemovePeer)
	handle("GET /monitor/metrics/{name}", func(r *http.Request) (any, error) {
		return p.metrics.list(r.PathValue("name")), nil
	})
	handle("GET /mdns", func(*http.Request) (any, error) { return p.discovery.list(), nil })
	handle("POST /raft/start", func(r *http.Request) (any, error) {
		var s Start
		if err := json.NewDecoder(r.Body).Decode(&s); err != nil {
			return nil, err
		}
		return struct{}{}, p.start(s)
	})
	handle("POST /raft/transfer", func(r *http.Request) (any, error) {
		to := r.URL.Query().Get("to")
		return struct{}{}, p.raft.LeadershipTransferToServer(raft.ServerID(to), raft.ServerAddress(to)).Error()
	})
	handle("POST /raft/snapshot", func(*http.Request) (any, error) { return struct{}{}, p.raft.Snapshot().Error() })
	handle("GET /raft", func(*http.Request) (any, error) { return p.raftStatus() })
	handle("POST /crdt/start", func(r *http.Request) (_ any, err error) {
		var s CrdtStart
		if err := json.NewDecoder(r.Body).Decode(&s); err != nil {
			return nil, err
		}
		p.crdt, err = startCrdt(p, s)
		return struct{}{}, err
	})
	handle("GET /crdt", func(r *http.Request) (any, error) { return p.crdt.status(r.Context()), nil })
	handle("DELETE /blocks", p.takeBlocks)
	handle("POST /blocks", p.sendBlocks)
	handle("POST /links", func(r *http.Request) (any, error) { return struct{}{}, p.link(r.URL.Query().Get("to")) })
	handle("DELETE /links", func(r *http.Request) (any, error) { return struct{}{}, p.cut(r.URL.Query().Get("to")) })
	return mux
}

func (p *Peer) raftStatus() (any, error) {
	if p.raft == nil {
		return nil, errNotStarted
	}
	_, leader := p.raft.LeaderWithID()
	servers := map[string]string{}
	for _, server := range p.servers() {
		servers[string(server.ID)] = server.Suffrage.String()
	}
	streams := 0
	for _, conn := range p.host.Network().Conns() {
		streams += len(conn.GetStreams())
	}
	term, _ := strconv.Atoi(p.raft.Stats()["term"])
	return map[string]any{
		"state": p.raft.State().String(), "leader": string(leader), "term": term,
		"applied": p.raft.AppliedIndex(), "last": p.raft.LastIndex(), "servers": servers,
		"rejected": p.rejected.Load(), "restored": p.restored.Load(), "leaderships": p.leaderships.Load(),
		"streams": streams, "goroutines": runtime.NumGoroutine(),
	}, nil
}

func (p *Peer) listPins(w http.ResponseWriter, r *http.Request) {
	var pins []Pin
	state, err := p.pinset(r.Context())
	if err == nil {
		pins, err = state.list()
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	for _, pin := range pins {
		_ = json.NewEncoder(w).Encode(pinJSON(pin))
	}
}

func (p *Peer) listPeers(w http.ResponseWriter, r *http.Request) {
	for _, id := range p.everyID(r.Context()) {
		_ = json.NewEncoder(w).Encode(idJSON(id))
	}
}

func (p *Peer) handlePin(r *http.Request) (any, error) {
	pin, err := pinOf(r.PathValue("cid"), r.URL.Query())
	if err != nil {
		return nil, err
	}
	return pinJSON(pin), p.logPin(r.Context(), pin)
}

func (p *Peer) handleUnpin(r *http.Request) (any, error) {
	c, err := cid.Decode(r.PathValue("cid"))
	if err != nil {
		return nil, err
	}
	state, err := p.pinset(r.Context())
	if err != nil {
		return nil, err
	}
	pin, ok := state.get(Cid{c})
	if !ok {
		return nil, fmt.Errorf("%s is not pinned", c)
	}
	return pinJSON(pin), p.logUnpin(r.Context(), pin)
}

// handleStatus queries every member, as a Go peer does.
func (p *Peer) handleStatus(r *http.Request) (any, error) {
	c, err := cid.Decode(r.PathValue("cid"))
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), 15*time.Second)
	defer cancel()
	peers := map[string]any{}
	for _, member := range p.members() {
		var info PinInfo
		if err := p.client.CallContext(ctx, member, "PinTracker", "Status", Cid{c}, &info); err != nil {
			peers[member.String()] = map[string]any{"status": "cluster_error", "error": err.Error()}
			continue
		}
		peers[member.String()] = map[string]any{
			"status": statusWord(info.Status), "error": info.Error, "peername": info.PeerName,
			"name": info.Name, "from": info.Peer.String(),
		}
	}
	return map[string]any{"cid": c.String(), "peer_map": peers}, nil
}

func statusWord(status int) string {
	words := map[int]string{
		2: "cluster_error", 4: "pin_error", 8: "unpin_error", 16: "pinned", 32: "pinning", 64: "unpinning",
		128: "unpinned", 256: "remote", 512: "pin_queued", 1024: "unpin_queued", 4096: "unexpectedly_unpinned",
	}
	if word, ok := words[status]; ok {
		return word
	}
	return strconv.Itoa(status)
}

func (p *Peer) handleAddPeer(r *http.Request) (any, error) {
	var body struct {
		PeerID string `json:"peer_id"`
	}
	if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
		return nil, err
	}
	id, err := peer.Decode(body.PeerID)
	if err != nil {
		return nil, err
	}
	return struct{}{}, p.addPeer(r.Context(), id)
}

func (p *Peer) handleRemovePeer(r *http.Request) (any, error) {
	id, err := peer.Decode(r.PathValue("id"))
	if err != nil {
		return nil, err
	}
	return struct{}{}, p.rmPeer(r.Context(), id)
}

// pinOf parses pin options like the REST API. A pin without allocations is pinned everywhere.
func pinOf(text string, query url.Values) (Pin, error) {
	c, err := cid.Decode(text)
	if err != nil {
		return Pin{}, err
	}
	pin := Pin{Cid: Cid{c}, Type: typeData, MaxDepth: depthInfinite, Allocations: []peer.ID{}, Timestamp: time.Now()}
	pin.ReplMin, pin.ReplMax = -1, -1
	pin.Name = query.Get("name")
	if query.Get("mode") == "direct" {
		pin.Mode, pin.MaxDepth = modeDirect, 0
	}
	if query.Has("shard") {
		pin.Type, pin.MaxDepth = typeShard, 1
	}
	for key, values := range query {
		if name, ok := strings.CutPrefix(key, "meta-"); ok {
			if pin.Metadata == nil {
				pin.Metadata = map[string]string{}
			}
			pin.Metadata[name] = values[0]
		}
	}
	if at := query.Get("expire-at"); at != "" {
		if pin.ExpireAt, err = time.Parse(time.RFC3339, at); err != nil {
			return pin, err
		}
	}
	for _, origin := range split(query.Get("origins")) {
		address, err := ma.NewMultiaddr(origin)
		if err != nil {
			return pin, err
		}
		pin.Origins = append(pin.Origins, Addr{address})
	}
	for _, text := range split(query.Get("user-allocations")) {
		id, err := peer.Decode(text)
		if err != nil {
			return pin, err
		}
		pin.UserAllocations = append(pin.UserAllocations, id)
		pin.Allocations = append(pin.Allocations, id)
		pin.ReplMin, pin.ReplMax = len(pin.Allocations), len(pin.Allocations)
	}
	return pin, nil
}

func split(list string) []string {
	if list == "" {
		return nil
	}
	return strings.Split(list, ",")
}

func pinJSON(pin Pin) map[string]any {
	mode := "recursive"
	if pin.MaxDepth == 0 {
		mode = "direct"
	}
	origins := []string{}
	for _, origin := range pin.Origins {
		origins = append(origins, origin.String())
	}
	return map[string]any{
		"cid": pin.Cid.String(), "name": pin.Name, "mode": mode, "max_depth": pin.MaxDepth,
		"replication_factor_min": pin.ReplMin, "replication_factor_max": pin.ReplMax,
		"allocations": pin.Allocations, "metadata": pin.Metadata, "origins": origins,
		"expire_at": pin.ExpireAt, "timestamp": pin.Timestamp,
	}
}

func idJSON(id ID) map[string]any {
	addresses := []string{}
	for _, address := range id.Addresses {
		addresses = append(addresses, address.String())
	}
	return map[string]any{
		"id": id.ID.String(), "peername": id.PeerName, "addresses": addresses, "cluster_peers": id.ClusterPeers,
		"version": id.Version, "error": id.Error,
	}
}
