package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"

	"github.com/ipfs/go-cid"
	"github.com/libp2p/go-libp2p/core/peer"
)

type connectorService struct{ peer *Peer }

// BlockStream keeps the blocks of an add in memory.
func (s *connectorService) BlockStream(_ context.Context, in <-chan NodeWithMeta, out chan<- struct{}) error {
	defer close(out)
	for block := range in {
		s.peer.blocks.Store(block.Cid.String(), block.Data)
	}
	return nil
}

// takeBlocks returns the received blocks by CID, and forgets them.
func (p *Peer) takeBlocks(*http.Request) (any, error) {
	blocks := map[string]any{}
	p.blocks.Range(func(key, data any) bool {
		blocks[key.(string)] = data
		p.blocks.Delete(key)
		return true
	})
	return blocks, nil
}

// sendBlocks streams each block of the request to a peer as soon as it arrives, as the adder of a Go peer does.
func (p *Peer) sendBlocks(r *http.Request) (any, error) {
	to, err := peer.Decode(r.URL.Query().Get("to"))
	if err != nil {
		return nil, err
	}
	blocks := make(chan NodeWithMeta)
	read := make(chan error, 1)
	go func() {
		defer close(blocks)
		read <- readBlocks(r, blocks)
	}()
	if err := p.client.Stream(r.Context(), to, "IPFSConnector", "BlockStream", blocks, make(chan struct{}, 1)); err != nil {
		return nil, err
	}
	return struct{}{}, <-read
}

func readBlocks(r *http.Request, blocks chan<- NodeWithMeta) error {
	lines := json.NewDecoder(r.Body)
	for {
		var line struct {
			Cid  cid.Cid
			Data []byte
		}
		if err := lines.Decode(&line); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		select {
		case blocks <- NodeWithMeta{Data: line.Data, Cid: Cid{line.Cid}}:
		case <-r.Context().Done():
			return r.Context().Err()
		}
	}
}
