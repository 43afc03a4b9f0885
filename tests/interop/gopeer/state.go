package main

import (
	"bytes"
	"encoding/base32"
	"errors"
	"fmt"
	"io"
	"sort"
	"sync"

	"github.com/ipfs/go-cid"
	consensus "github.com/libp2p/go-libp2p-consensus"
	"github.com/ugorji/go/codec"
)

const (
	opPin   = 1
	opUnpin = 2
)

// Entry is the payload of a raft log entry.
type Entry struct {
	Span map[string]any `codec:"s,omitempty"`
	Tags []byte         `codec:"t,omitempty"`
	Pin  Pin            `codec:"c,omitempty"`
	Type int            `codec:"p,omitempty"`
}

// LogOp decodes each entry into a fresh value and treats unknown keys as errors.
type LogOp struct {
	Entry
	rejected func(data []byte, err error)
}

func (op *LogOp) Marshal(w io.Writer) error {
	return codec.NewEncoder(w, &codec.MsgpackHandle{}).Encode(op.Entry)
}

func (op *LogOp) Unmarshal(r io.Reader) error {
	data, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	handle := &codec.MsgpackHandle{}
	handle.ErrorIfNoField = true
	var entry Entry
	if err := codec.NewDecoderBytes(data, handle).Decode(&entry); err != nil {
		op.rejected(data, err)
		return err
	}
	op.Entry = entry
	return nil
}

func (op *LogOp) ApplyTo(cstate consensus.State) (consensus.State, error) {
	state, ok := cstate.(*State)
	if !ok {
		return nil, errors.New("not a pinset")
	}
	switch op.Type {
	case opPin:
		return state, state.put(op.Pin)
	case opUnpin:
		state.remove(op.Pin.Cid)
	}
	return state, nil
}

// State is the pinset: each pin's stored form, keyed by its CID bytes.
type State struct {
	mu   sync.Mutex
	pins map[string][]byte
}

func newState() *State { return &State{pins: map[string][]byte{}} }

func (s *State) put(pin Pin) error {
	if !pin.Cid.Defined() {
		return errors.New("a pin without CID")
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pins[pin.Cid.KeyString()] = encodeStored(pin)
	return nil
}

func (s *State) remove(c Cid) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.pins, c.KeyString())
}

func (s *State) get(c Cid) (Pin, bool) {
	s.mu.Lock()
	data, ok := s.pins[c.KeyString()]
	s.mu.Unlock()
	if !ok {
		return Pin{}, false
	}
	pin, err := decodeStored(c, data)
	return pin, err == nil
}

func (s *State) list() ([]Pin, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	keys := make([]string, 0, len(s.pins))
	for key := range s.pins {
		keys = append(keys, key)
	}
	sort.Strings(keys)
	out := make([]Pin, 0, len(keys))
	for _, key := range keys {
		c, err := cid.Cast([]byte(key))
		if err != nil {
			return nil, err
		}
		pin, err := decodeStored(Cid{c}, s.pins[key])
		if err != nil {
			return nil, err
		}
		out = append(out, pin)
	}
	return out, nil
}

// One entry of a snapshot.
type snapshotEntry struct {
	Key   string `codec:"k"`
	Value []byte `codec:"v"`
}

// pinKey encodes the bytes of a CID as its key, in snapshots and in the CRDT.
var pinKey = base32.StdEncoding.WithPadding(base32.NoPadding)

// Marshal writes a snapshot as a plain sequence of entries, as Go peers do.
func (s *State) Marshal(w io.Writer) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	enc := codec.NewEncoder(w, &codec.MsgpackHandle{})
	for key, value := range s.pins {
		if err := enc.Encode(snapshotEntry{pinKey.EncodeToString([]byte(key)), value}); err != nil {
			return err
		}
	}
	return nil
}

// Unmarshal replaces the state with a snapshot.
func (s *State) Unmarshal(r io.Reader) error {
	data, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	// The codec reports a clean end of input differently from a truncated value.
	reader := bytes.NewReader(data)
	dec := codec.NewDecoder(reader, &codec.MsgpackHandle{})
	pins := map[string][]byte{}
	for {
		var entry snapshotEntry
		if err := dec.Decode(&entry); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return fmt.Errorf("snapshot: %w", err)
		}
		key, err := pinKey.DecodeString(entry.Key)
		if err != nil {
			return fmt.Errorf("snapshot key %q: %w", entry.Key, err)
		}
		c, err := cid.Cast(key)
		if err != nil {
			return fmt.Errorf("snapshot key %q: %w", entry.Key, err)
		}
		if _, err := decodeStored(Cid{c}, entry.Value); err != nil {
			return fmt.Errorf("snapshot value of %s: %w", c, err)
		}
		pins[string(key)] = entry.Value
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pins = pins
	return nil
}
