import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.KRaftVersionRecord;
import org.apache.kafka.common.message.LeaderChangeMessage;
import org.apache.kafka.common.message.SnapshotFooterRecord;
import org.apache.kafka.common.message.SnapshotHeaderRecord;
import org.apache.kafka.common.message.VotersRecord;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;
import org.apache.kafka.server.common.RequestLocal;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.util.Scheduler;
import org.apache.kafka.storage.internals.log.AppendOrigin;
import org.apache.kafka.storage.internals.log.LogAppendInfo;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;
import org.apache.kafka.storage.internals.log.RecordValidationException;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.internals.log.VerificationGuard;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;

import java.io.BufferedWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ScheduledFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/** Valid record batches with their contents, invalid ones with Kafka's validation results, and producer state scenarios. */
final class Batches {
    static final long T0 = 1700000000000L;      // record timestamp
    static final long NOW = T0 + 100_000;       // broker time
    static final List<CompressionType> CODECS = List.of(CompressionType.NONE, CompressionType.GZIP, CompressionType.SNAPPY, CompressionType.LZ4, CompressionType.ZSTD);

    // Field offsets in a v2 batch.
    static final int LENGTH = 8, EPOCH = 12, MAGIC = 16, CRC = 17, ATTRIBUTES = 21, LAST_DELTA = 23, BASE_TIME = 27, MAX_TIME = 35,
        PRODUCER_ID = 43, PRODUCER_EPOCH = 51, BASE_SEQUENCE = 53, COUNT = 57, RECORDS = 61;

    static void run(Path out) throws Exception {
        try (BufferedWriter writer = Facts.lines("batches.jsonl")) {
            good(writer);
            legacy(writer);
        }
        try (BufferedWriter writer = Facts.lines("batches-bad.jsonl")) {
            bad(writer);
        }
        try (BufferedWriter writer = Facts.lines("producer-state.jsonl")) {
            producerState(writer);
        }
    }

    // ---- building ------------------------------------------------------------------------------

    /** The parameters of MemoryRecordsBuilder. */
    static final class Shape {
        CompressionType codec = CompressionType.NONE;
        byte magic = RecordBatch.MAGIC_VALUE_V2;
        TimestampType timestampType = TimestampType.CREATE_TIME;
        long baseOffset = 0, logAppendTime = RecordBatch.NO_TIMESTAMP, producerId = -1, deleteHorizon = RecordBatch.NO_TIMESTAMP;
        short producerEpoch = -1;
        int baseSequence = -1, leaderEpoch = -1;
        boolean transactional, control;

        byte[] build(Consumer<MemoryRecordsBuilder> fill) {
            MemoryRecordsBuilder builder = new MemoryRecordsBuilder(new ByteBufferOutputStream(1 << 18), magic, Compression.of(codec).build(), timestampType, baseOffset,
                logAppendTime, producerId, producerEpoch, baseSequence, transactional, control, leaderEpoch, 1 << 18, deleteHorizon);
            fill.accept(builder);
            return bytes(builder.build());
        }
    }

    static byte[] bytes(MemoryRecords records) {
        byte[] bytes = new byte[records.sizeInBytes()];
        records.buffer().duplicate().get(bytes);
        return bytes;
    }

    static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    static Header header(String key, byte[] value) {
        return new RecordHeader(key, value);
    }

    static void three(MemoryRecordsBuilder b) {
        b.append(T0, utf8("k1"), utf8("v1"));
        b.append(T0 + 1, utf8("k2"), utf8("v2"));
        b.append(T0 + 70_000, utf8("k3"), utf8("value three, with something to compress: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"));
    }

    static void good(BufferedWriter writer) throws Exception {
        for (CompressionType codec : CODECS) {
            Map<String, byte[]> cases = new LinkedHashMap<>();
            cases.put("plain", shape(codec).build(Batches::three));
            cases.put("one-empty-record", shape(codec).build(b -> b.append(T0, new byte[0], new byte[0])));
            cases.put("headers", shape(codec).build(b -> {
                b.append(T0, utf8("k"), utf8("v"), new Header[] {header("a", utf8("1")), header("a", utf8("2")), header("", new byte[0]), header("null", null), header("größe", utf8("日本語"))});
                b.append(T0 + 5, utf8("k"), utf8("v"), Record.EMPTY_HEADERS);
            }));
            cases.put("null-key-value", shape(codec).build(b -> {
                b.append(T0, (byte[]) null, utf8("v"));
                b.append(T0, utf8("k"), null);
                b.append(T0, (byte[]) null, null);
                b.append(T0, new byte[0], new byte[0]);
            }));
            Shape transactional = shape(codec);
            transactional.producerId = 5000; transactional.producerEpoch = 3; transactional.baseSequence = 17; transactional.transactional = true;
            cases.put("transactional", transactional.build(Batches::three));
            Shape idempotent = shape(codec);
            idempotent.producerId = 5001; idempotent.producerEpoch = 0; idempotent.baseSequence = 0;
            cases.put("idempotent", idempotent.build(Batches::three));
            Shape wrap = shape(codec);
            wrap.producerId = 5002; wrap.producerEpoch = Short.MAX_VALUE; wrap.baseSequence = Integer.MAX_VALUE - 1;
            cases.put("idempotent-sequence-wraps", wrap.build(Batches::three));
            Shape appendTime = shape(codec);
            appendTime.timestampType = TimestampType.LOG_APPEND_TIME; appendTime.logAppendTime = NOW; appendTime.leaderEpoch = 9;
            cases.put("log-append-time", appendTime.build(Batches::three));
            Shape extremes = shape(codec);
            extremes.baseOffset = (1L << 53) + 1; extremes.producerId = Long.MAX_VALUE; extremes.producerEpoch = 1; extremes.baseSequence = 0; extremes.leaderEpoch = Integer.MAX_VALUE;
            cases.put("int64-extremes", extremes.build(b -> {
                b.append((1L << 53) + 3, utf8("k"), utf8("v"));
                b.append((1L << 53) + 1, utf8("k"), utf8("v"));
            }));
            cases.put("timestamps-go-back", shape(codec).build(b -> {
                b.append(T0, utf8("a"), utf8("1"));
                b.append(T0 - 1_000_000, utf8("b"), utf8("2"));
                b.append(0, utf8("c"), utf8("3"));
            }));
            cases.put("no-timestamp", shape(codec).build(b -> b.append(RecordBatch.NO_TIMESTAMP, utf8("a"), utf8("1"))));
            Shape sparse = shape(codec);
            sparse.baseOffset = 100; sparse.leaderEpoch = 4;
            cases.put("sparse-offsets", sparse.build(b -> {
                b.appendWithOffset(101, T0, utf8("a"), utf8("1"));
                b.appendWithOffset(104, T0 + 1, utf8("b"), utf8("2"));
                b.overrideLastOffset(110);
            }));
            Shape horizon = shape(codec);
            horizon.baseOffset = 40; horizon.deleteHorizon = T0 + 86_400_000; horizon.leaderEpoch = 2;
            cases.put("delete-horizon", horizon.build(b -> {
                b.append(T0, utf8("a"), null);
                b.append(T0 + 10, utf8("b"), null);
            }));
            cases.put("varint-edges", shape(codec).build(b -> {
                for (int n : new int[] {63, 64, 65, 127, 128, 8191, 8192}) b.append(T0 + n, new byte[Math.min(n, 200)], new byte[n]);
            }));
            cases.put("many", shape(codec).build(b -> {
                for (int i = 0; i < 150; i++) b.append(T0 + i * 100L, utf8("key-" + i % 7), utf8("value " + i));
            }));
            // 96 kB: more than one block of snappy (32 kB) and lz4 (64 kB)
            cases.put("large", shape(codec).build(b -> {
                Random random = new Random(7);
                for (int i = 0; i < 12; i++) {
                    StringBuilder text = new StringBuilder();
                    while (text.length() < 8000) text.append(random.nextInt(100) < 90 ? "the same words again " : Integer.toString(random.nextInt()));
                    b.append(T0 + i, utf8("key-" + i), utf8(text.toString()));
                }
            }));
            ByteArrayOutputStream two = new ByteArrayOutputStream();
            two.write(shape(codec).build(Batches::three));
            Shape second = shape(codec);
            second.baseOffset = 3;
            two.write(second.build(b -> b.append(T0 + 2, utf8("k4"), utf8("v4"))));
            cases.put("two-batches", two.toByteArray());
            for (Map.Entry<String, byte[]> entry : cases.entrySet())
                if (codec == CompressionType.NONE && entry.getKey().equals("large")) continue;
                else decoded(writer, codec.name, entry.getKey(), entry.getValue());
            // Batches after the log cleaner has removed records. The cleaner sets the delete horizon itself.
            decoded(writer, codec.name, "cleaned", clean(shape(codec).build(b -> {
                b.append(T0, utf8("a"), utf8("1"));
                b.append(T0 + 1, utf8("b"), null);
                b.append(T0 + 2, utf8("a"), utf8("2"));
                b.append(T0 + 3, utf8("b"), utf8("x"));
            }), false));
            decoded(writer, codec.name, "cleaned-to-nothing", clean(idempotent.build(Batches::three), true));
        }
        decoded(writer, "none", "commit-marker", bytes(MemoryRecords.withEndTransactionMarker(10, NOW, 3, 5000, (short) 3, new EndTransactionMarker(ControlRecordType.COMMIT, 7))));
        decoded(writer, "none", "abort-marker", bytes(MemoryRecords.withEndTransactionMarker(11, NOW, 3, 5000, (short) 3, new EndTransactionMarker(ControlRecordType.ABORT, 7))));
        LeaderChangeMessage leader = new LeaderChangeMessage().setVersion((short) 1).setLeaderId(2)
            .setVoters(List.of(new LeaderChangeMessage.Voter().setVoterId(1), new LeaderChangeMessage.Voter().setVoterId(2)))
            .setGrantingVoters(List.of(new LeaderChangeMessage.Voter().setVoterId(2)));
        decoded(writer, "none", "leader-change", bytes(MemoryRecords.withLeaderChangeMessage(5, NOW, 6, ByteBuffer.allocate(1024), leader)));
        decoded(writer, "none", "snapshot-header", bytes(MemoryRecords.withSnapshotHeaderRecord(0, NOW, 1, ByteBuffer.allocate(1024), new SnapshotHeaderRecord().setLastContainedLogTimestamp(T0))));
        decoded(writer, "none", "snapshot-footer", bytes(MemoryRecords.withSnapshotFooterRecord(9, NOW, 1, ByteBuffer.allocate(1024), new SnapshotFooterRecord())));
        decoded(writer, "none", "kraft-version", bytes(MemoryRecords.withKRaftVersionRecord(1, NOW, 1, ByteBuffer.allocate(1024), new KRaftVersionRecord().setKRaftVersion((short) 1))));
        decoded(writer, "none", "kraft-voters", bytes(MemoryRecords.withVotersRecord(2, NOW, 1, ByteBuffer.allocate(1024), new VotersRecord().setVoters(List.of(new VotersRecord.Voter().setVoterId(1))))));
        for (int kind = 0; kind < 4; kind++) {
            ByteBuffer buffer = ByteBuffer.allocate(RECORDS);
            DefaultRecordBatch.writeEmptyHeader(buffer, (byte) 2, kind == 0 ? -1 : 5000, (short) (kind == 0 ? -1 : 3), kind == 0 ? -1 : 12, 20, 25, 4, TimestampType.CREATE_TIME, T0, kind >= 2, kind == 3);
            decoded(writer, "none", List.of("empty-plain", "empty-idempotent", "empty-transactional", "empty-control").get(kind), buffer.array());
        }
    }

    static Shape shape(CompressionType codec) {
        Shape shape = new Shape();
        shape.codec = codec;
        return shape;
    }

    static byte[] clean(byte[] bytes, boolean everything) {
        ByteBuffer into = ByteBuffer.allocate(4096);
        MemoryRecords.RecordFilter filter = new MemoryRecords.RecordFilter(NOW, 1000) {
            protected BatchRetentionResult checkBatchRetention(RecordBatch batch) {
                return new BatchRetentionResult(BatchRetention.RETAIN_EMPTY, false);
            }

            protected boolean shouldRetainRecord(RecordBatch batch, Record record) {
                return !everything && record.offset() % 2 == 1;
            }
        };
        MemoryRecords.FilterResult result = MemoryRecords.readableRecords(ByteBuffer.wrap(bytes)).filterTo(filter, into, BufferSupplier.NO_CACHING, 4096);
        ByteBuffer left = result.outputBuffer();
        left.flip();
        byte[] cleaned = new byte[left.remaining()];
        left.get(cleaned);
        return cleaned;
    }

    /** Magic 0 and 1 message sets, which current brokers reject. */
    static void legacy(BufferedWriter writer) throws Exception {
        for (byte magic : new byte[] {0, 1}) {
            for (CompressionType codec : List.of(CompressionType.NONE, CompressionType.GZIP, CompressionType.SNAPPY, CompressionType.LZ4)) {
                Shape shape = shape(codec);
                shape.magic = magic;
                if (magic == 0) shape.timestampType = TimestampType.NO_TIMESTAMP_TYPE;
                byte[] bytes = shape.build(b -> {
                    b.append(magic == 0 ? -1 : T0, utf8("k1"), utf8("v1"));
                    b.append(magic == 0 ? -1 : T0 + 1, utf8("k2"), null);
                });
                ObjectNode node = Facts.object().put("codec", codec.name).put("case", "magic-" + magic);
                node.set("batches", Facts.object().arrayNode());
                for (MutableRecordBatch batch : MemoryRecords.readableRecords(ByteBuffer.wrap(bytes)).batches()) {
                    ObjectNode b = ((ArrayNode) node.get("batches")).addObject().put("magic", batch.magic()).put("baseOffset", batch.baseOffset()).put("lastOffset", batch.lastOffset());
                    records(b.putArray("records"), batch);
                }
                node.set("verdicts", verdicts(bytes, Map.of()));
                Facts.line(writer, node.put("hex", Messages.HEX.formatHex(bytes)));
            }
        }
    }

    // ---- decoding ------------------------------------------------------------------------------

    static String hex(ByteBuffer buffer) {
        if (buffer == null) return null;
        byte[] bytes = new byte[buffer.remaining()];
        buffer.duplicate().get(bytes);
        return Messages.HEX.formatHex(bytes);
    }

    static void decoded(BufferedWriter writer, String codec, String name, byte[] bytes) throws Exception {
        ObjectNode node = Facts.object().put("codec", codec).put("case", name);
        ArrayNode batches = node.putArray("batches");
        boolean large = name.equals("large") || name.equals("varint-edges");
        for (MutableRecordBatch mutable : MemoryRecords.readableRecords(ByteBuffer.wrap(bytes)).batches()) {
            DefaultRecordBatch batch = (DefaultRecordBatch) mutable;
            batch.ensureValid();
            ByteBuffer raw = ByteBuffer.allocate(batch.sizeInBytes());
            batch.writeTo(raw);
            ObjectNode b = batches.addObject();
            b.put("baseOffset", batch.baseOffset()).put("batchLength", raw.getInt(LENGTH)).put("partitionLeaderEpoch", batch.partitionLeaderEpoch()).put("magic", batch.magic());
            b.put("crc", batch.checksum()).put("attributes", raw.getShort(ATTRIBUTES)).put("lastOffsetDelta", raw.getInt(LAST_DELTA));
            b.put("baseTimestamp", raw.getLong(BASE_TIME)).put("maxTimestamp", batch.maxTimestamp()).put("producerId", batch.producerId()).put("producerEpoch", batch.producerEpoch());
            b.put("baseSequence", batch.baseSequence()).put("count", batch.countOrNull());
            b.put("codec", batch.compressionType().name).put("timestampType", batch.timestampType().name).put("transactional", batch.isTransactional()).put("control", batch.isControlBatch());
            b.put("deleteHorizonMs", batch.deleteHorizonMs().isPresent() ? Long.valueOf(batch.deleteHorizonMs().getAsLong()) : null);
            b.put("lastOffset", batch.lastOffset()).put("lastSequence", batch.lastSequence());
            byte[] plain;
            try (InputStream in = batch.recordInputStream(BufferSupplier.NO_CACHING)) {
                plain = in.readAllBytes();
            }
            b.put("recordsLength", plain.length);
            if (large) b.put("recordsSha256", Messages.HEX.formatHex(MessageDigest.getInstance("SHA-256").digest(plain)));
            else {
                b.put("recordsHex", Messages.HEX.formatHex(plain));
                records(b.putArray("records"), batch);
            }
        }
        Facts.line(writer, node.put("hex", Messages.HEX.formatHex(bytes)));
    }

    static void records(ArrayNode records, RecordBatch batch) {
        for (Record record : batch) {
            ObjectNode r = records.addObject().put("offset", record.offset()).put("timestamp", record.timestamp()).put("sequence", record.sequence());
            r.put("keyHex", hex(record.key())).put("valueHex", hex(record.value()));
            ArrayNode headers = r.putArray("headers");
            for (Header header : record.headers()) headers.addObject().put("key", header.key()).put("valueHex", header.value() == null ? null : Messages.HEX.formatHex(header.value()));
            if (!batch.isControlBatch()) continue;
            ControlRecordType type = ControlRecordType.parse(record.key());
            r.put("controlType", type.name());
            if (type == ControlRecordType.ABORT || type == ControlRecordType.COMMIT) r.put("coordinatorEpoch", EndTransactionMarker.deserialize(record).coordinatorEpoch());
        }
    }

    // ---- broken batches ------------------------------------------------------------------------

    static byte[] crc(byte[] batch) {
        CRC32C crc = new CRC32C();
        crc.update(batch, ATTRIBUTES, batch.length - ATTRIBUTES);
        ByteBuffer.wrap(batch).putInt(CRC, (int) crc.getValue());
        return batch;
    }

    static byte[] edit(byte[] batch, boolean fixCrc, Consumer<ByteBuffer> change) {
        byte[] copy = batch.clone();
        change.accept(ByteBuffer.wrap(copy));
        return fixCrc ? crc(copy) : copy;
    }

    /** Wraps raw record bytes in a batch. */
    static byte[] around(int count, int... records) {
        ByteBuffer buffer = ByteBuffer.allocate(RECORDS + records.length);
        buffer.putLong(0).putInt(buffer.capacity() - 12).putInt(-1).put((byte) 2).putInt(0).putShort((short) 0).putInt(count - 1)
            .putLong(T0).putLong(T0).putLong(-1).putShort((short) -1).putInt(-1).putInt(count);
        for (int b : records) buffer.put((byte) b);
        return crc(buffer.array());
    }

    static byte[] join(byte[]... parts) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (byte[] part : parts) out.writeBytes(part);
        return out.toByteArray();
    }

    static void bad(BufferedWriter writer) throws Exception {
        byte[] plain = shape(CompressionType.NONE).build(Batches::three);
        byte[] gzip = shape(CompressionType.GZIP).build(Batches::three);
        byte[] snappy = shape(CompressionType.SNAPPY).build(Batches::three);
        byte[] lz4 = shape(CompressionType.LZ4).build(Batches::three);
        byte[] zstd = shape(CompressionType.ZSTD).build(Batches::three);
        Shape idempotent = shape(CompressionType.NONE);
        idempotent.producerId = 5001; idempotent.producerEpoch = 0; idempotent.baseSequence = 0;
        byte[] producer = idempotent.build(Batches::three);
        Map<String, byte[]> cases = new LinkedHashMap<>();
        cases.put("good-none", plain);
        cases.put("good-gzip", gzip);
        cases.put("good-snappy", snappy);
        cases.put("good-lz4", lz4);
        cases.put("good-zstd", zstd);
        cases.put("good-idempotent", producer);
        cases.put("nothing", new byte[0]);
        cases.put("crc-flipped", edit(plain, false, b -> b.putInt(CRC, b.getInt(CRC) ^ 1)));
        cases.put("value-flipped", edit(plain, false, b -> b.put(b.capacity() - 3, (byte) 'b')));
        cases.put("length-larger-than-the-bytes", edit(plain, false, b -> b.putInt(LENGTH, b.getInt(LENGTH) + 10)));
        cases.put("length-one-less", edit(plain, false, b -> b.putInt(LENGTH, b.getInt(LENGTH) - 1)));
        cases.put("length-below-the-header", edit(plain, false, b -> b.putInt(LENGTH, 10)));
        cases.put("length-of-header-only", edit(plain, false, b -> b.putInt(LENGTH, RECORDS - 12)));
        cases.put("length-zero", edit(plain, false, b -> b.putInt(LENGTH, 0)));
        cases.put("length-negative", edit(plain, false, b -> b.putInt(LENGTH, -1)));
        cases.put("truncated-by-one", Arrays.copyOf(plain, plain.length - 1));
        cases.put("truncated-in-the-header", Arrays.copyOf(plain, 40));
        cases.put("truncated-before-the-magic", Arrays.copyOf(plain, 14));
        cases.put("trailing-bytes", join(plain, new byte[] {1, 2, 3, 4, 5}));
        cases.put("second-batch-truncated", join(plain, Arrays.copyOf(plain, plain.length - 5)));
        cases.put("two-batches", join(plain, plain));
        cases.put("magic-3", edit(plain, false, b -> b.put(MAGIC, (byte) 3)));
        cases.put("magic-minus-1", edit(plain, false, b -> b.put(MAGIC, (byte) -1)));
        cases.put("magic-1-on-v2-bytes", edit(plain, false, b -> b.put(MAGIC, (byte) 1)));
        cases.put("magic-0-on-v2-bytes", edit(plain, false, b -> b.put(MAGIC, (byte) 0)));
        cases.put("count-one-more", edit(plain, true, b -> b.putInt(COUNT, 4)));
        cases.put("count-one-less", edit(plain, true, b -> b.putInt(COUNT, 2)));
        cases.put("count-one-less-and-delta", edit(plain, true, b -> b.putInt(COUNT, 2).putInt(LAST_DELTA, 1)));
        cases.put("count-one-more-and-delta", edit(plain, true, b -> b.putInt(COUNT, 4).putInt(LAST_DELTA, 3)));
        cases.put("count-zero", edit(plain, true, b -> b.putInt(COUNT, 0)));
        cases.put("count-negative", edit(plain, true, b -> b.putInt(COUNT, -1)));
        cases.put("gzip-count-one-more-and-delta", edit(gzip, true, b -> b.putInt(COUNT, 4).putInt(LAST_DELTA, 3)));
        cases.put("gzip-count-one-less-and-delta", edit(gzip, true, b -> b.putInt(COUNT, 2).putInt(LAST_DELTA, 1)));
        cases.put("last-delta-one-more", edit(plain, true, b -> b.putInt(LAST_DELTA, 3)));
        cases.put("last-delta-negative", edit(plain, true, b -> b.putInt(LAST_DELTA, -1)));
        cases.put("empty-batch", crc(edit(Arrays.copyOf(plain, RECORDS), false, b -> b.putInt(LENGTH, RECORDS - 12).putInt(COUNT, 0).putInt(LAST_DELTA, 0))));
        for (int codec : new int[] {5, 6, 7}) cases.put("codec-" + codec, edit(plain, true, b -> b.putShort(ATTRIBUTES, (short) codec)));
        cases.put("says-gzip-but-is-plain", edit(plain, true, b -> b.putShort(ATTRIBUTES, (short) 1)));
        cases.put("says-snappy-but-is-plain", edit(plain, true, b -> b.putShort(ATTRIBUTES, (short) 2)));
        cases.put("says-lz4-but-is-plain", edit(plain, true, b -> b.putShort(ATTRIBUTES, (short) 3)));
        cases.put("says-zstd-but-is-plain", edit(plain, true, b -> b.putShort(ATTRIBUTES, (short) 4)));
        cases.put("says-plain-but-is-gzip", edit(gzip, true, b -> b.putShort(ATTRIBUTES, (short) 0)));
        cases.put("gzip-payload-cut", crc(edit(Arrays.copyOf(gzip, gzip.length - 12), false, b -> b.putInt(LENGTH, b.capacity() - 12))));
        cases.put("zstd-payload-cut", crc(edit(Arrays.copyOf(zstd, zstd.length - 12), false, b -> b.putInt(LENGTH, b.capacity() - 12))));
        cases.put("unused-attribute-bits", edit(plain, true, b -> b.putShort(ATTRIBUTES, (short) 0x4000)));
        cases.put("delete-horizon-bit", edit(plain, true, b -> b.putShort(ATTRIBUTES, (short) 0x40)));
        cases.put("log-append-time-bit", edit(plain, true, b -> b.putShort(ATTRIBUTES, (short) 0x08)));
        cases.put("control-bit", edit(plain, true, b -> b.putShort(ATTRIBUTES, (short) 0x20)));
        cases.put("transactional-bit-without-producer", edit(plain, true, b -> b.putShort(ATTRIBUTES, (short) 0x10)));
        cases.put("producer-without-sequence", edit(producer, true, b -> b.putInt(BASE_SEQUENCE, -1)));
        cases.put("producer-negative-epoch", edit(producer, true, b -> b.putShort(PRODUCER_EPOCH, (short) -1)));
        cases.put("sequence-without-producer", edit(producer, true, b -> b.putLong(PRODUCER_ID, -1)));
        cases.put("producer-id-minus-2", edit(producer, true, b -> b.putLong(PRODUCER_ID, -2)));
        cases.put("base-offset-5", edit(plain, false, b -> b.putLong(0, 5)));
        cases.put("base-offset-negative", edit(plain, false, b -> b.putLong(0, -1)));
        cases.put("leader-epoch-set", edit(plain, false, b -> b.putInt(EPOCH, 99)));
        cases.put("max-timestamp-wrong", edit(plain, true, b -> b.putLong(MAX_TIME, T0 + 5)));
        cases.put("timestamp-a-day-ahead", shape(CompressionType.NONE).build(b -> b.append(NOW + 86_400_000, utf8("k"), utf8("v"))));
        cases.put("timestamp-zero", shape(CompressionType.NONE).build(b -> b.append(0, utf8("k"), utf8("v"))));
        cases.put("timestamp-none", shape(CompressionType.NONE).build(b -> b.append(-1, utf8("k"), utf8("v"))));
        cases.put("timestamp-minus-2", edit(shape(CompressionType.NONE).build(b -> b.append(T0, utf8("k"), utf8("v"))), true, b -> b.putLong(BASE_TIME, -2).putLong(MAX_TIME, -2)));
        // Record layout: length, attributes, timestamp delta, offset delta, key length, key, value length, value, headers (varints are zigzag)
        cases.put("hand-made-good", around(1, 16, 0, 0, 0, 2, 'k', 2, 'v', 0));
        cases.put("record-attributes-set", around(1, 16, 0x7f, 0, 0, 2, 'k', 2, 'v', 0));
        cases.put("record-length-too-large", around(1, 60, 0, 0, 0, 2, 'k', 2, 'v', 0));
        cases.put("record-length-too-small", around(1, 10, 0, 0, 0, 2, 'k', 2, 'v', 0));
        cases.put("record-length-negative", around(1, 1, 0, 0, 0, 2, 'k', 2, 'v', 0));
        cases.put("record-length-zero", around(1, 0));
        cases.put("varint-does-not-end", around(1, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80));
        cases.put("varint-longer-than-needed", around(1, 0x90, 0x00, 0, 0, 0, 2, 'k', 2, 'v', 0));
        cases.put("first-offset-delta-1", around(1, 16, 0, 0, 2, 2, 'k', 2, 'v', 0));
        cases.put("offset-delta-negative", around(1, 16, 0, 0, 1, 2, 'k', 2, 'v', 0));
        cases.put("offset-deltas-0-0", around(2, 16, 0, 0, 0, 2, 'k', 2, 'v', 0, 16, 0, 0, 0, 2, 'k', 2, 'v', 0));
        cases.put("offset-deltas-1-0", around(2, 16, 0, 0, 2, 2, 'k', 2, 'v', 0, 16, 0, 0, 0, 2, 'k', 2, 'v', 0));
        cases.put("key-length-minus-2", around(1, 16, 0, 0, 0, 3, 'k', 2, 'v', 0));
        cases.put("key-length-too-large", around(1, 16, 0, 0, 0, 40, 'k', 2, 'v', 0));
        cases.put("value-length-too-large", around(1, 16, 0, 0, 0, 2, 'k', 40, 'v', 0));
        cases.put("header-count-negative", around(1, 16, 0, 0, 0, 2, 'k', 2, 'v', 1));
        cases.put("header-count-too-large", around(1, 16, 0, 0, 0, 2, 'k', 2, 'v', 20));
        cases.put("header-null-key", around(1, 20, 0, 0, 0, 2, 'k', 2, 'v', 2, 1, 1));
        cases.put("header-null-value", around(1, 22, 0, 0, 0, 2, 'k', 2, 'v', 2, 2, 'h', 1));
        cases.put("header-key-not-utf8", around(1, 22, 0, 0, 0, 2, 'k', 2, 'v', 2, 2, 0xff, 1));
        cases.put("header-value-length-minus-2", around(1, 22, 0, 0, 0, 2, 'k', 2, 'v', 2, 2, 'h', 3));
        cases.put("bytes-after-the-last-record", around(1, 16, 0, 0, 0, 2, 'k', 2, 'v', 0, 9, 9));
        for (Map.Entry<String, byte[]> entry : cases.entrySet()) verdict(writer, entry.getKey(), entry.getValue(), Map.of());
        byte[] tombstones = shape(CompressionType.NONE).build(b -> {
            b.append(T0, utf8("k"), null);
            b.append(T0, (byte[]) null, utf8("v"));
            b.append(T0, (byte[]) null, null);
        });
        verdict(writer, "null-key", tombstones, Map.of());
        verdict(writer, "null-key-compacted-topic", tombstones, Map.of("cleanup.policy", "compact"));
        verdict(writer, "append-time-topic", plain, Map.of("message.timestamp.type", "LogAppendTime"));
        verdict(writer, "append-time-topic-gzip", gzip, Map.of("message.timestamp.type", "LogAppendTime"));
        verdict(writer, "before-max-exceeded", plain, Map.of("message.timestamp.before.max.ms", "1000"));
        verdict(writer, "after-max-exceeded", shape(CompressionType.NONE).build(b -> b.append(NOW + 2000, utf8("k"), utf8("v"))), Map.of("message.timestamp.after.max.ms", "1000"));
        verdict(writer, "too-large-for-the-topic", plain, Map.of("max.message.bytes", "100"));
        verdict(writer, "larger-than-a-segment", shape(CompressionType.NONE).build(b -> b.append(T0, utf8("k"), new byte[1_100_000 / 5])), Map.of("max.message.bytes", "2000000", "internal.segment.bytes", "200000"));
        for (String target : List.of("gzip", "snappy", "lz4", "zstd", "uncompressed")) {
            verdict(writer, "topic-compression-" + target, plain, Map.of("compression.type", target));
            verdict(writer, "topic-compression-" + target + "-from-gzip", gzip, Map.of("compression.type", target));
        }
        for (short version = ApiKeys.PRODUCE.oldestVersion(); version <= ApiKeys.PRODUCE.latestVersion(); version++) {
            ObjectNode node = Facts.object().put("case", "zstd-in-produce-v" + version);
            short v = version;
            node.putObject("verdicts").set("produceRequest", outcome(() -> {
                ProduceRequest.validateRecords(v, MemoryRecords.readableRecords(ByteBuffer.wrap(zstd.clone())));
                return Facts.object();
            }));
            Facts.line(writer, node.put("hex", Messages.HEX.formatHex(zstd)));
        }
    }

    static void verdict(BufferedWriter writer, String name, byte[] bytes, Map<String, String> config) throws Exception {
        ObjectNode node = Facts.object().put("case", name);
        if (!config.isEmpty()) node.set("topicConfig", Messages.JSON.valueToTree(new java.util.TreeMap<>(config)));
        node.set("verdicts", verdicts(bytes, config));
        if (bytes.length < 10_000) node.put("hex", Messages.HEX.formatHex(bytes));
        else node.put("bytes", bytes.length);
        Facts.line(writer, node);
    }

    interface Step {
        ObjectNode run() throws Exception;
    }

    static ObjectNode outcome(Step step) {
        try {
            ObjectNode result = Facts.object().put("ok", true);
            result.setAll(step.run());
            return result;
        } catch (Throwable e) {
            ObjectNode node = Facts.object().put("ok", false).put("exception", e.getClass().getSimpleName());
            Throwable answered = e instanceof RecordValidationException r ? r.invalidException() : e;
            Errors error = Errors.forException(answered);
            node.put("error", error.name()).put("code", error.code()).put("message", answered.getMessage());
            if (answered != e) node.put("inner", answered.getClass().getSimpleName());
            if (e instanceof RecordValidationException r) {
                ArrayNode list = node.putArray("recordErrors");
                r.recordErrors().forEach(x -> list.addObject().put("batchIndex", x.batchIndex).put("message", x.message));
            }
            return node;
        }
    }

    /** The result of each of Kafka's validation layers for these bytes. */
    static ObjectNode verdicts(byte[] bytes, Map<String, String> config) {
        ObjectNode node = Facts.object();
        node.set("produceRequest", outcome(() -> {
            ProduceRequest.validateRecords(ApiKeys.PRODUCE.latestVersion(), MemoryRecords.readableRecords(ByteBuffer.wrap(bytes.clone())));
            return Facts.object();
        }));
        node.set("ensureValid", outcome(() -> {
            int n = 0;
            for (RecordBatch batch : MemoryRecords.readableRecords(ByteBuffer.wrap(bytes.clone())).batches()) {
                batch.ensureValid();
                n++;
            }
            return Facts.object().put("batches", n);
        }));
        node.set("iterate", outcome(() -> {
            int n = 0;
            for (RecordBatch batch : MemoryRecords.readableRecords(ByteBuffer.wrap(bytes.clone())).batches())
                for (Record record : batch) n++;
            return Facts.object().put("records", n);
        }));
        node.set("leaderAppend", outcome(() -> {
            try (Log log = new Log(config)) {
                log.log.appendAsLeader(MemoryRecords.readableRecords(ByteBuffer.wrap(shape(CompressionType.NONE).build(Batches::three))), 7);
                ObjectNode result = log.append(bytes, AppendOrigin.CLIENT, (short) 0);
                if (bytes.length < 10_000) result.put("storedHex", log.hexFrom(3));
                return result;
            }
        }));
        return node;
    }

    /** Kafka's UnifiedLog in a temporary directory, with a fixed clock. */
    static final class Log implements AutoCloseable {
        final Path parent;
        final UnifiedLog log;

        Log(Map<String, String> config) throws Exception {
            parent = Files.createTempDirectory("log");
            Path dir = Files.createDirectory(parent.resolve("t-0"));
            Map<String, String> all = new LinkedHashMap<>(config);
            if (all.getOrDefault("cleanup.policy", "delete").equals("delete")) all.put("retention.ms", "-1");
            log = UnifiedLog.create(dir.toFile(), new LogConfig(all), 0, 0, new NoScheduler(), new BrokerTopicStats(), new Clock(), 900_000,
                new ProducerStateManagerConfig(86_400_000, false), 600_000, new LogDirFailureChannel(1), true, Optional.empty());
        }

        ObjectNode append(byte[] bytes, AppendOrigin origin, short transactionVersion) {
            LogAppendInfo info = log.appendAsLeader(MemoryRecords.readableRecords(ByteBuffer.wrap(bytes.clone())), 7, origin, RequestLocal.noCaching(), VerificationGuard.SENTINEL, transactionVersion);
            return Facts.object().put("firstOffset", info.firstOffset()).put("lastOffset", info.lastOffset()).put("logAppendTime", info.logAppendTime()).put("logEndOffset", log.logEndOffset());
        }

        String hexFrom(long offset) throws IOException {
            if (!(log.read(offset, 1 << 20, FetchIsolation.LOG_END, true).records instanceof FileRecords records)) return "";
            ByteBuffer buffer = ByteBuffer.allocate(records.sizeInBytes());
            records.readInto(buffer, 0);
            return hex(buffer);
        }

        public void close() throws Exception {
            log.close();
            try (Stream<Path> files = Files.walk(parent)) {
                for (Path path : files.sorted(Comparator.reverseOrder()).toList()) Files.delete(path);
            }
        }
    }

    static final class Clock implements Time {
        public long milliseconds() {
            return NOW;
        }

        public long nanoseconds() {
            return NOW * 1_000_000;
        }

        public void sleep(long ms) { }
    }

    /** A scheduler that never runs its tasks. */
    static final class NoScheduler implements Scheduler {
        public void startup() { }

        public void shutdown() { }

        public ScheduledFuture<?> schedule(String name, Runnable task, long delay, long period) {
            return (ScheduledFuture<?>) Proxy.newProxyInstance(NoScheduler.class.getClassLoader(), new Class<?>[] {ScheduledFuture.class},
                (proxy, method, args) -> method.getReturnType() == boolean.class ? Boolean.TRUE : null);
        }

        public void resizeThreadPool(int size) { }
    }

    // ---- producer state ------------------------------------------------------------------------

    /**
     * A scenario is a list of appends to one empty log. Each step: "epoch seq count", with "t" for transactional,
     * "plain" for a batch without producer, "commit epoch coordinatorEpoch [transaction version]" and "abort ..." for markers.
     */
    static void producerState(BufferedWriter writer) throws Exception {
        scenario(writer, "in-order", "0 0 3", "0 3 2", "0 5 1");
        scenario(writer, "same-batch-again", "0 0 3", "0 0 3", "0 3 1");
        scenario(writer, "older-of-the-last-five-again", "0 0 1", "0 1 1", "0 2 1", "0 3 1", "0 4 1", "0 0 1", "0 2 1");
        scenario(writer, "sixth-last-again", "0 0 1", "0 1 1", "0 2 1", "0 3 1", "0 4 1", "0 5 1", "0 0 1", "0 6 1");
        scenario(writer, "same-first-sequence-other-count", "0 0 3", "0 0 2", "0 0 4");
        scenario(writer, "gap", "0 0 1", "0 2 1", "0 1 1");
        scenario(writer, "overlap", "0 0 3", "0 2 3");
        scenario(writer, "unknown-producer-starts-late", "0 5 1", "0 6 1");
        scenario(writer, "epoch-grows", "0 0 2", "1 0 1", "1 1 1");
        scenario(writer, "epoch-grows-sequence-does-not-restart", "0 0 2", "1 2 1");
        scenario(writer, "old-epoch", "3 0 2", "2 2 1", "2 0 1");
        scenario(writer, "sequence-wraps", "0 2147483646 2", "0 0 1", "0 1 1");
        scenario(writer, "sequence-wraps-inside", "0 2147483646 4", "0 2 1");
        scenario(writer, "no-producer-between", "0 0 1", "plain", "0 1 1");
        scenario(writer, "transaction-commit", "t 0 0 2", "t 0 2 1", "commit 0 1", "t 0 3 1", "commit 0 1");
        scenario(writer, "transaction-abort", "t 0 0 2", "plain", "abort 0 1", "plain");
        scenario(writer, "transaction-v2-epoch-grows", "t 0 0 2", "commit 1 1 2", "t 1 0 1", "commit 2 1 2");
        scenario(writer, "transaction-v2-marker-same-epoch", "t 0 0 2", "commit 0 1 2");
        scenario(writer, "marker-old-coordinator", "t 0 0 1", "commit 0 5", "t 0 1 1", "commit 0 4");
        scenario(writer, "marker-old-epoch", "t 3 0 1", "commit 2 1");
        scenario(writer, "marker-newer-epoch-fences", "t 0 0 1", "abort 1 1", "t 0 1 1", "t 1 0 1");
        scenario(writer, "marker-without-transaction", "commit 0 1", "t 0 0 1");
        scenario(writer, "marker-twice", "t 0 0 1", "commit 0 1", "commit 0 1");
        scenario(writer, "plain-batch-of-the-producer-in-a-transaction", "t 0 0 1", "0 1 1", "commit 0 1");
        scenario(writer, "transactional-without-begin-after-idempotent", "0 0 1", "t 0 1 1", "abort 0 1");
        scenario(writer, "sequence-after-marker-restarts", "t 0 0 1", "commit 0 1", "t 0 0 1");
    }

    static void scenario(BufferedWriter writer, String name, String... steps) throws Exception {
        ObjectNode node = Facts.object().put("scenario", name).put("producerId", 5000);
        ArrayNode list = node.putArray("steps");
        try (Log log = new Log(Map.of())) {
            for (String text : steps) {
                String[] w = text.split(" ");
                byte[] bytes;
                AppendOrigin origin = AppendOrigin.CLIENT;
                short transactionVersion = 0;
                if (w[0].equals("plain")) {
                    bytes = shape(CompressionType.NONE).build(b -> b.append(T0, utf8("k"), utf8("v")));
                } else if (w[0].equals("commit") || w[0].equals("abort")) {
                    ControlRecordType type = w[0].equals("commit") ? ControlRecordType.COMMIT : ControlRecordType.ABORT;
                    bytes = bytes(MemoryRecords.withEndTransactionMarker(0, NOW, -1, 5000, Short.parseShort(w[1]), new EndTransactionMarker(type, Integer.parseInt(w[2]))));
                    origin = AppendOrigin.COORDINATOR;
                    transactionVersion = w.length > 3 ? Short.parseShort(w[3]) : 0;
                } else {
                    int at = w[0].equals("t") ? 1 : 0;
                    Shape shape = shape(CompressionType.NONE);
                    shape.producerId = 5000;
                    shape.producerEpoch = Short.parseShort(w[at]);
                    shape.baseSequence = Integer.parseInt(w[at + 1]);
                    shape.transactional = at == 1;
                    int count = Integer.parseInt(w[at + 2]);
                    bytes = shape.build(b -> {
                        for (int i = 0; i < count; i++) b.append(T0 + i, utf8("k" + i), utf8("v"));
                    });
                }
                AppendOrigin from = origin;
                short version = transactionVersion;
                ObjectNode step = list.addObject().put("step", text).put("hex", Messages.HEX.formatHex(bytes));
                step.put("origin", origin.name());
                if (version > 0) step.put("transactionVersion", version);
                step.set("result", outcome(() -> log.append(bytes, from, version)));
                log.log.updateHighWatermark(log.log.logEndOffset());
                step.put("logEndOffset", log.log.logEndOffset()).put("lastStableOffset", log.log.lastStableOffset());
            }
            node.put("abortedTransactions", log.log.collectAbortedTransactions(0, log.log.logEndOffset()).stream()
                .map(a -> a.producerId() + "@" + a.firstOffset() + ".." + a.lastOffset() + " lso " + a.lastStableOffset()).toList().toString());
        }
        Facts.line(writer, node);
    }
}
