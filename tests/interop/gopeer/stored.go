package main

import (
	"fmt"
	"math/bits"
	"sort"
	"time"

	"github.com/ipfs/go-cid"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
	"google.golang.org/protobuf/encoding/protowire"
)

// The stored form of a pin: the proto3 messages Pin and PinOptions, with fields in numeric order.

func encodeStored(pin Pin) []byte {
	var b []byte
	b = putBytes(b, 1, pin.Cid.Bytes())
	if pin.Type > 1 {
		b = putVarint(b, 2, uint64(bits.TrailingZeros64(pin.Type)))
	}
	for _, p := range pin.Allocations {
		b = putBytes(b, 3, []byte(p))
	}
	if pin.MaxDepth != 0 {
		b = putVarint(b, 4, protowire.EncodeZigZag(int64(pin.MaxDepth)))
	}
	if pin.Reference != nil && pin.Reference.Defined() {
		b = putBytes(b, 5, pin.Reference.Bytes())
	}
	b = putBytes(b, 6, encodeOptions(pin.PinOptions))
	if !pin.Timestamp.IsZero() {
		b = putVarint(b, 7, uint64(pin.Timestamp.Unix()))
	}
	return b
}

func encodeOptions(o PinOptions) []byte {
	var b []byte
	if o.ReplMin != 0 {
		b = putVarint(b, 1, protowire.EncodeZigZag(int64(o.ReplMin)))
	}
	if o.ReplMax != 0 {
		b = putVarint(b, 2, protowire.EncodeZigZag(int64(o.ReplMax)))
	}
	if o.Name != "" {
		b = putBytes(b, 3, []byte(o.Name))
	}
	if o.ShardSize != 0 {
		b = putVarint(b, 4, o.ShardSize)
	}
	if o.PinUpdate.Defined() {
		b = putBytes(b, 7, o.PinUpdate.Bytes())
	}
	if !o.ExpireAt.IsZero() {
		b = putVarint(b, 8, uint64(o.ExpireAt.Unix()))
	}
	for _, origin := range o.Origins {
		b = putBytes(b, 9, origin.Bytes())
	}
	keys := make([]string, 0, len(o.Metadata))
	for key := range o.Metadata {
		keys = append(keys, key)
	}
	sort.Strings(keys)
	for _, key := range keys {
		pair := putBytes(nil, 1, []byte(key))
		b = putBytes(b, 10, putBytes(pair, 2, []byte(o.Metadata[key])))
	}
	return b
}

func putBytes(b []byte, number protowire.Number, value []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(b, number, protowire.BytesType), value)
}

func putVarint(b []byte, number protowire.Number, value uint64) []byte {
	return protowire.AppendVarint(protowire.AppendTag(b, number, protowire.VarintType), value)
}

func decodeStored(c Cid, data []byte) (Pin, error) {
	pin := Pin{Cid: c}
	err := eachField(data, func(number protowire.Number, value []byte, n uint64) error {
		switch number {
		case 2:
			pin.Type = 1 << n
		case 3:
			p, err := peer.IDFromBytes(value)
			if err != nil {
				return err
			}
			pin.Allocations = append(pin.Allocations, p)
		case 4:
			pin.MaxDepth = int(protowire.DecodeZigZag(n))
		case 5:
			ref, err := cid.Cast(value)
			if err != nil {
				return err
			}
			pin.Reference = &Cid{ref}
		case 6:
			return decodeOptions(&pin.PinOptions, value)
		case 7:
			pin.Timestamp = time.Unix(int64(n), 0).UTC()
		}
		return nil
	})
	if pin.MaxDepth == 0 {
		pin.Mode = modeDirect
	}
	return pin, err
}

func decodeOptions(o *PinOptions, data []byte) error {
	return eachField(data, func(number protowire.Number, value []byte, n uint64) error {
		switch number {
		case 1:
			o.ReplMin = int(protowire.DecodeZigZag(n))
		case 2:
			o.ReplMax = int(protowire.DecodeZigZag(n))
		case 3:
			o.Name = string(value)
		case 4:
			o.ShardSize = n
		case 7:
			update, err := cid.Cast(value)
			if err != nil {
				return err
			}
			o.PinUpdate = Cid{update}
		case 8:
			o.ExpireAt = time.Unix(int64(n), 0).UTC()
		case 9:
			origin, err := ma.NewMultiaddrBytes(value)
			if err != nil {
				return err
			}
			o.Origins = append(o.Origins, Addr{origin})
		case 10:
			return decodePair(o, value)
		}
		return nil
	})
}

func decodePair(o *PinOptions, data []byte) error {
	var key, text string
	err := eachField(data, func(number protowire.Number, value []byte, _ uint64) error {
		switch number {
		case 1:
			key = string(value)
		case 2:
			text = string(value)
		}
		return nil
	})
	if o.Metadata == nil {
		o.Metadata = map[string]string{}
	}
	o.Metadata[key] = text
	return err
}

func eachField(data []byte, field func(number protowire.Number, value []byte, n uint64) error) error {
	for len(data) > 0 {
		number, kind, size := protowire.ConsumeTag(data)
		if size < 0 {
			return protowire.ParseError(size)
		}
		data = data[size:]
		var value []byte
		var n uint64
		switch kind {
		case protowire.VarintType:
			n, size = protowire.ConsumeVarint(data)
		case protowire.BytesType:
			value, size = protowire.ConsumeBytes(data)
		default:
			return fmt.Errorf("field %d has wire type %d", number, kind)
		}
		if size < 0 {
			return protowire.ParseError(size)
		}
		if err := field(number, value, n); err != nil {
			return fmt.Errorf("field %d: %w", number, err)
		}
		data = data[size:]
	}
	return nil
}
