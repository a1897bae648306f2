package dev.tidemark.server.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.freshness.ContractRead;
import dev.tidemark.freshness.RecordResult.Served;
import dev.tidemark.freshness.StableRange;
import dev.tidemark.server.http.HttpReply;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

class RecordsJsonTest {
  private static String decode(ByteBuffer batches) {
    ReadRequest request =
        new ReadRequest(
            new ContractRead("t", 0, 0, 1, -1, null, false, false, 1),
            "eventual",
            10,
            ReadRequest.Encoding.AUTO,
            null);
    Served served = new Served(batches, 0, 1, 0, 0, 1, new StableRange(1, List.of()), null, 0);
    return new String(
        HttpReply.json(
                HttpResponseStatus.OK, json -> new RecordsJson(json, request, served).write())
            .body(),
        UTF_8);
  }

  @Test
  void aControlBatchIsSkippedButAdvancesTheOffset() {
    MemoryRecords marker =
        MemoryRecords.withEndTransactionMarker(
            1, (short) 0, new EndTransactionMarker(ControlRecordType.COMMIT, 0));
    assertThat(decode(marker.buffer())).contains("\"records\":[],\"nextOffset\":1");
  }

  @Test
  void aDamagedBatchIsNotServed() {
    ByteBuffer batch =
        MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[9])).buffer();
    batch.put(batch.limit() - 3, (byte) 1);
    assertThatThrownBy(() -> decode(batch)).hasMessageContaining("invalid checksum");
  }

  @Test
  void headersAreLimited() {
    Header[] headers = new Header[RecordRoutes.MAX_HEADERS + 1];
    Arrays.fill(headers, new RecordHeader("", new byte[0]));
    ByteBuffer batch =
        MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(0, null, new byte[0], headers))
            .buffer();
    assertThatThrownBy(() -> decode(batch)).hasMessageContaining("100000 headers");
  }
}
