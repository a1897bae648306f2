package dev.tidemark.network;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.FileSlice;
import dev.tidemark.metrics.RequestMetrics;
import dev.tidemark.protocol.FileRecords;
import dev.tidemark.virtual.FakeShard;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.FetchRequest;
import org.junit.jupiter.api.Test;

/** File slices that were read for a response but may not be sent. */
class UnsentRecordsTest {
  private static final short VERSION_WITHOUT_SESSIONS = 6;

  private final FakeShard shard = new FakeShard();
  private int released;

  private final class Slice implements FileSlice {
    @Override
    public int length() {
      return 100;
    }

    @Override
    public int read(ByteBuffer target, int offset) {
      return 0;
    }

    @Override
    public void release() {
      released++;
    }
  }

  private void respondWith(FetchResponseData response) {
    HandlerRegistry handlers =
        new HandlerRegistry(null)
            .add(ApiKeys.FETCH, AccessRule.OPEN, request -> request.respond(response));
    FakeConnection peer = new FakeConnection();
    ClientConnection connection =
        new ClientConnection(
            peer,
            shard,
            handlers,
            new RequestMetrics(shard.clock()),
            new ClientErrorLogLimiter(shard.clock(), shard.timers()),
            null,
            null);
    connection.onFrame(
        peer, peer.frame(new FetchRequest(new FetchRequestData(), VERSION_WITHOUT_SESSIONS), 1));
  }

  private FetchResponseData responseWithRecords() {
    PartitionData partition = new PartitionData().setRecords(new FileRecords(new Slice()));
    return new FetchResponseData()
        .setResponses(
            List.of(new FetchableTopicResponse().setTopic("t").setPartitions(List.of(partition))));
  }

  @Test
  void slicesAreReleasedIfTheResponseCannotBeEncoded() {
    respondWith(responseWithRecords().setSessionId(5)); // which this version cannot encode
    assertThat(released).isEqualTo(1);
  }

  @Test
  void slicesBelongToTheFrameOnceItIsEncoded() {
    respondWith(responseWithRecords());
    assertThat(released).isZero();
  }
}
