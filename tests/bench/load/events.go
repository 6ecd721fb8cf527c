package main

import (
	"bytes"
	"fmt"
	"hash/maphash"
	"math/rand/v2"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
)

// changeEvent returns the insert of one row, as Debezium writes it in JSON. It
// has 0.5 kB, or 2.7 kB with the schema that Kafka Connect adds by default.
// All fields have a fixed width, so that a batch size implies a record count.
func changeEvent(row int, withSchema bool, random *rand.Rand) kgo.Record {
	id := 10_000_000 + row
	millis := 1_800_000_000_000 + random.Int64N(100_000)
	value := fmt.Appendf(nil, `{"before":null,"after":{"parcel_id":%d,"depot_id":%d,"tracking_code":"%016x%08x",`+
		`"recipient":"%08x@example.org","state":%q,"weight_grams":%d,"insured":false,"scanned_at":%d},`+
		`"source":{"version":"3.1.0.Final","connector":"mysql","name":"logistics","ts_ms":%d,"snapshot":"false",`+
		`"db":"logistics","table":"parcels","server_id":1,"gtid":null,"file":"binlog.000042","pos":%d,"row":0},`+
		`"transaction":null,"op":"c","ts_ms":%d}`,
		id, 100_000+random.IntN(900_000), random.Uint64(), random.Uint32(), random.Uint32(),
		[]string{"packed", "loaded", "signed"}[random.IntN(3)], 10_000+random.IntN(90_000),
		millis, millis, 100_000_000+random.IntN(1_000_000), millis+random.Int64N(20))
	if withSchema {
		value = fmt.Appendf(nil, `{"schema":%s,"payload":%s}`, eventSchema, value)
	}
	return kgo.Record{Key: fmt.Appendf(nil, `{"parcel_id":%d}`, id), Value: value}
}

const parcelColumns = "parcel_id:int64 depot_id:int32 tracking_code:string recipient:string state:string " +
	"weight_grams:int32 insured:boolean scanned_at:int64"

var eventSchema = `{"type":"struct","name":"logistics.parcels.Envelope","optional":false,"fields":[` + strings.Join([]string{
	structSchema("before", parcelColumns),
	structSchema("after", parcelColumns),
	structSchema("source", "version:string connector:string name:string ts_ms:int64 snapshot:string db:string "+
		"table:string server_id:int64 gtid:string file:string pos:int64 row:int32"),
	structSchema("transaction", "id:string total_order:int64 data_collection_order:int64"),
	fieldSchemas("op:string ts_ms:int64"),
}, ",") + "]}"

func structSchema(name, columns string) string {
	return fmt.Sprintf(`{"type":"struct","fields":[%s],"optional":true,"name":"logistics.parcels.%s","field":%q}`,
		fieldSchemas(columns), name, name)
}

func fieldSchemas(columns string) string {
	var fields []string
	for column := range strings.FieldsSeq(columns) {
		name, kind, _ := strings.Cut(column, ":")
		fields = append(fields, fmt.Sprintf(`{"type":%q,"optional":true,"field":%q}`, kind, name))
	}
	return strings.Join(fields, ",")
}

// codecCache compresses and decompresses each distinct batch once. Clients that
// share the cores with the broker would otherwise use more CPU time than it does.
type codecCache struct {
	compressor kgo.Compressor
	seed       maphash.Seed
	compressed sync.Map // from the hash of plain records to a compressedRecords
	plain      sync.Map // from the hash of compressed records to a []byte
}

type compressedRecords struct {
	bytes []byte
	codec kgo.CompressionCodecType
}

func newCodecCache(name string) (*codecCache, error) {
	codec, err := codecNamed(name)
	if err != nil {
		return nil, err
	}
	compressor, err := kgo.DefaultCompressor(codec)
	return &codecCache{compressor: compressor, seed: maphash.MakeSeed()}, err
}

func (c *codecCache) Compress(dst *bytes.Buffer, src []byte, flags ...kgo.CompressFlag) ([]byte, kgo.CompressionCodecType) {
	if c.compressor == nil {
		return src, kgo.CodecNone
	}
	key := maphash.Bytes(c.seed, src)
	if found, ok := c.compressed.Load(key); ok {
		return found.(compressedRecords).bytes, found.(compressedRecords).codec
	}
	out, codec := c.compressor.Compress(dst, src, flags...)
	c.plain.Store(maphash.Bytes(c.seed, out), bytes.Clone(src))
	c.compressed.Store(key, compressedRecords{bytes.Clone(out), codec})
	return out, codec
}

// Decompress accepts only what Compress has returned, which verifies the contents of every fetched batch.
func (c *codecCache) Decompress(src []byte, _ kgo.CompressionCodecType) ([]byte, error) {
	if found, ok := c.plain.Load(maphash.Bytes(c.seed, src)); ok {
		return found.([]byte), nil
	}
	return nil, fmt.Errorf("%w: a fetched batch differs from all that were produced", errViolation)
}
