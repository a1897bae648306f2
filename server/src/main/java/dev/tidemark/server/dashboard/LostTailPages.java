package dev.tidemark.server.dashboard;

import dev.tidemark.replica.losttail.LostTailEntry;
import dev.tidemark.server.dashboard.BrokerCalls.Peer;
import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.http.HttpReply;
import dev.tidemark.server.records.FetchedRecords;
import dev.tidemark.server.records.SchemaDecoding;
import dev.tidemark.server.survey.LostTailCalls;
import dev.tidemark.server.survey.LostTailId;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/** The list of lost tails, and the records that a broker has kept of one. */
record LostTailPages(ClusterLayout layout, BrokerCalls calls) {
  private static final Pattern NAME = Pattern.compile("\\d{1,18}-\\d{1,9}");

  /** {@code id} is the argument of {@code tidemark lost-tail}. */
  record Row(String id, LostTailEntry entry) {}

  /**
   * {@code folded} counts the entries of internal topics in which no record is known to be lost.
   */
  record Listing(Page<Row> tails, long folded) {}

  /**
   * Lists users' topics first, and known losses before possible ones. A filter unfolds the list.
   */
  Listing list(String filter, int page) {
    List<Row> all =
        calls.askAll(layout.brokerIds(), this::listAt).stream()
            .filter(row -> row.id().contains(filter))
            .toList();
    List<Row> shown =
        all.stream()
            .filter(row ->
                !filter.isEmpty() || isKnownLoss(row) || !Topic.isInternal(row.entry().topic()))
            .sorted(Comparator.comparing(Row::entry, LostTailCalls.worstFirst()))
            .toList();
    return new Listing(Page.of(shown, page), all.size() - shown.size());
  }

  private static boolean isKnownLoss(Row row) {
    return row.entry().endOffset() > row.entry().startOffset();
  }

  private List<Row> listAt(Peer broker) throws IOException {
    int id = broker.node().id();
    LostTailCalls.Listed listed = broker.lostTails().list(broker.node(), null);
    listed.unreadable().forEach(cause -> calls.note("Broker %d: %s.".formatted(id, cause)));
    if (listed.count() > listed.entries().size()) {
      calls.note(
          "Broker %d has more lost tails; see 'tidemark lost-tail list --topic'.".formatted(id));
    }
    return listed.entries().stream()
        .map(one -> new Row(LostTailId.of(id, one).toString(), one))
        .toList();
  }

  HttpReply records(
      int brokerId,
      TopicPartition partition,
      String name,
      long offset,
      int maxRecords,
      @Nullable SchemaDecoding decoding) {
    if (!NAME.matcher(name).matches()) {
      throw HttpException.invalid(
          "Invalid name '" + name + "'. Use the last part of a lost tail's id, such as 4-7.");
    }
    LostTailId id = new LostTailId(brokerId, partition.topic(), partition.partition(), name);
    ByteBuffer batches = calls.require(brokerId, peer -> batchesFrom(peer, id, offset));
    return HttpReply.json(
        HttpResponseStatus.OK,
        json -> FetchedRecords.write(json, batches, offset, maxRecords, decoding));
  }

  /**
   * A tail has no index, so this reads its chunks up to the first whole batch that ends after the
   * offset.
   */
  private static ByteBuffer batchesFrom(Peer broker, LostTailId id, long offset)
      throws IOException {
    ByteBuffer unread = ByteBuffer.allocate(0);
    long position = 0;
    while (true) {
      ByteBuffer chunk = broker.lostTails().readChunk(broker.node(), id, position);
      if (!chunk.hasRemaining()) {
        return chunk;
      }
      position += chunk.remaining();
      unread =
          ByteBuffer.allocate(unread.remaining() + chunk.remaining()).put(unread).put(chunk).flip();
      for (var batch : MemoryRecords.readableRecords(unread.slice()).batches()) {
        if (batch.nextOffset() > offset) {
          return unread.slice();
        }
        unread.position(unread.position() + batch.sizeInBytes());
      }
    }
  }
}
