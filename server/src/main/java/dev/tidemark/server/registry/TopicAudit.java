package dev.tidemark.server.registry;

import dev.tidemark.metadata.SchemasTopic;
import dev.tidemark.schemas.store.SchemaAudit;
import dev.tidemark.schemas.store.SchemaLog.Page;
import dev.tidemark.schemas.store.SchemaState;
import dev.tidemark.server.contract.PartitionFacts;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;

/**
 * Reads {@code _schemas} from any Kafka cluster, and says what the built-in registry cannot serve.
 */
public record TopicAudit(ClusterCalls calls) {
  /** The highest that Kafka 2.3 has. */
  private static final int FETCH_VERSION = 11;

  private static final int HEAP_SHARE = 2;

  /** For a registry that is in use. Parses no schema. */
  public List<String> ofRecords() throws IOException {
    return SchemaAudit.ofRecords(read());
  }

  /** For one that is about to move here. */
  public List<String> ofAll() throws IOException {
    SchemaState state = read();
    return Stream.concat(
            SchemaAudit.ofRecords(state).stream(), SchemaAudit.ofSchemas(state).stream())
        .toList();
  }

  private SchemaState read() throws IOException {
    PartitionFacts partition =
        calls.partitions(List.of(SchemasTopic.NAME)).get(new TopicPartition(SchemasTopic.NAME, 0));
    Node leader =
        calls.brokers().stream()
            .filter(one -> partition != null && one.id() == partition.leader())
            .findFirst()
            .orElseThrow(() -> new IOException(SchemasTopic.NAME + " has no leader"));
    SchemaState state = SchemaState.EMPTY;
    long end = Long.MAX_VALUE;
    for (long offset = 0; offset < end; ) {
      var request = new FetchRequestData();
      request
          .topics()
          .add(
              new FetchTopic()
                  .setTopic(SchemasTopic.NAME)
                  .setPartitions(
                      List.of(
                          new FetchPartition()
                              .setFetchOffset(offset)
                              .setPartitionMaxBytes(FetchedPages.FETCH_BYTES))));
      var response =
          (FetchResponseData)
              calls
                  .caller()
                  .call(
                      leader.host(),
                      leader.port(),
                      request,
                      FETCH_VERSION,
                      ClusterCalls.TIMEOUT_MS);
      if (response.responses().isEmpty()) {
        throw new IOException("a quota throttles the read of " + SchemasTopic.NAME);
      }
      var data = response.responses().get(0).partitions().get(0);
      ClusterCalls.check("read " + SchemasTopic.NAME, data.errorCode(), null);
      Page page = FetchedPages.of(data, offset, -1);
      state = state.plus(page.entries());
      if (state.heapBytes() > Runtime.getRuntime().maxMemory() / HEAP_SHARE) {
        throw new IOException(
            SchemasTopic.NAME
                + " does not fit into this command's heap; raise -Xmx in TIDEMARK_HEAP_OPTS");
      }
      end = Math.min(end, data.highWatermark());
      offset = page.nextOffset();
    }
    return state;
  }
}
