package dev.tidemark.server.dashboard;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.tidemark.server.dashboard.BrokerCalls.Peer;
import dev.tidemark.server.http.Parameters;
import dev.tidemark.server.records.SchemaDecoding;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.jspecify.annotations.Nullable;

/**
 * One bounded step of a cursor over a topic, toward its older or newer records. Browsing, search
 * and the live tail are all made of such steps. The page holds the cursor, an offset for each
 * partition, so any broker can serve the next step.
 */
final class CursorStep {
  private static final int DEFAULT_RECORDS = 25;
  private static final int MAX_RECORDS = 100;

  /** A search reports its progress often, and leaves the worker to other pages in between. */
  private static final Duration SEARCH_TIME = Duration.ofSeconds(1);

  private static final Duration BROWSE_TIME = Duration.ofSeconds(5);
  private static final int SEARCH_SLICE_OFFSETS = 2_000;
  private static final int SEARCH_BYTES = 8 << 20;
  private static final int MIN_FETCH_BYTES = 64 << 10;
  private static final int MAX_FETCH_BYTES = 1 << 20;

  /** {@code positions} are by partition. The others start where the query says. */
  record Body(@Nullable Map<Integer, @Nullable Long> positions) {}

  /**
   * The response.
   *
   * @param partitionCount that of the topic, also if the cursor is over one partition
   * @param isCut whether the time ran out before every partition had been looked at
   * @param registryOutage why some records were not decoded, and so were searched as bytes
   */
  record Result(
      String topicId,
      int partitionCount,
      List<ObjectNode> records,
      List<Range> ranges,
      List<Failure> failures,
      boolean isCut,
      @Nullable String registryOutage) {}

  /** The step has covered the offsets between {@code from} and {@code to}. */
  record Range(int partition, long logStartOffset, long highWatermark, long from, long to) {
    Range endingAt(long offset) {
      return new Range(partition, logStartOffset, highWatermark, from, offset);
    }
  }

  record Failure(int partition, String message) {}

  private final PageRoutes.Request in;
  private final String topic;
  private final String search;
  private final boolean isBackward;
  private final boolean showsAborted;
  private final int maxRecords;
  private final RecordMerge merge;
  private final Map<Integer, Failure> failures = new TreeMap<>();

  /** The cause for each leader that has failed, so that it costs only one timeout. */
  private final Map<Integer, String> failedLeaders = new HashMap<>();

  private boolean isCut;
  private @Nullable SchemaDecoding decoding;

  CursorStep(PageRoutes.Request in) {
    this.in = in;
    this.topic = in.parameters().topic();
    this.search = ShownRecord.searchable(in.parameters().text("search", ""));
    this.isBackward = in.parameters().choice("direction", "older", "newer").equals("older");
    this.showsAborted = in.showsAborted();
    this.maxRecords = in.parameters().number("max-records", 1, MAX_RECORDS, DEFAULT_RECORDS);
    this.merge = new RecordMerge(maxRecords, isBackward);
  }

  Result run() {
    int count = in.layout().requireTopic(topic).partitions().size();
    int only = in.parameters().number("partition", 0, count - 1, -1);
    List<Range> ahead =
        locate(
            in.layout()
                .partitionsOf(topic)
                .filter(one -> only < 0 || one.partition() == only)
                .collect(Collectors.toSet()));
    decoding = in.decoding(); // not sooner, since its time for fetching schemas runs from now
    List<Range> covered =
        scanAll(ahead).stream()
            .map(one -> one.endingAt(merge.resumeOffset(one.partition(), one.to())))
            .sorted(Comparator.comparingInt(Range::partition))
            .toList();
    return new Result(
        in.layout().image().topics().getTopic(topic).id().toString(),
        count,
        merge.records().stream().map(ShownRecord::json).toList(),
        covered,
        List.copyOf(failures.values()),
        isCut,
        decoding == null ? null : decoding.outage());
  }

  /** Returns the range from each partition's position to the end in the step's direction. */
  private List<Range> locate(Set<TopicPartition> partitions) {
    Map<Integer, @Nullable Long> given = givenPositions();
    LogOffsets offsets = new LogOffsets(in.layout(), in.calls());
    var starts = offsets.at(partitions, ListOffsetsRequest.EARLIEST_TIMESTAMP);
    var ends = offsets.at(partitions, ListOffsetsRequest.LATEST_TIMESTAMP);
    var initial =
        initialPositions(
            offsets,
            partitions.stream()
                .filter(one -> given.get(one.partition()) == null)
                .collect(Collectors.toSet()));
    List<Range> ranges = new ArrayList<>();
    for (TopicPartition one : partitions) {
      Long start = starts.get(one);
      Long end = ends.get(one);
      Long wanted = initial.containsKey(one) ? initial.get(one) : given.get(one.partition());
      if (start == null || end == null || wanted == null) {
        int leader = in.layout().leader(one);
        fail(one, leader < 0 ? "It has no leader." : "Broker " + leader + " does not serve it.");
      } else {
        long from = wanted < 0 ? end : Math.max(start, Math.min(end, wanted));
        ranges.add(new Range(one.partition(), start, end, from, isBackward ? start : end));
      }
    }
    return ranges;
  }

  private Map<Integer, @Nullable Long> givenPositions() {
    byte[] body = in.call().body();
    Map<Integer, @Nullable Long> given =
        body.length == 0
            ? null
            : JsonReply.parse(body, Body.class, "{\"positions\":{\"0\":42}}").positions();
    return given == null ? new HashMap<>() : given;
  }

  /** -1 stands for the high watermark. */
  private Map<TopicPartition, Long> initialPositions(
      LogOffsets offsets, Set<TopicPartition> partitions) {
    Parameters query = in.parameters();
    if (query.has("timestamp") && !query.has("offset")) {
      return offsets.at(partitions, query.number("timestamp", 0, Long.MAX_VALUE));
    }
    long offset = query.has("offset") ? query.number("offset", 0, Long.MAX_VALUE) : -1;
    return partitions.stream().collect(Collectors.toMap(one -> one, one -> offset));
  }

  /** Returns how far each scan came. The longest goes first, so that none starves. */
  private List<Range> scanAll(List<Range> ahead) {
    List<Range> scanned = new ArrayList<>();
    List<Range> unread = new ArrayList<>();
    ahead.forEach(one -> (one.from() == one.to() ? scanned : unread).add(one));
    unread.sort(Comparator.comparingLong(one -> -Math.abs(one.to() - one.from())));
    long endNs = System.nanoTime() + (search.isEmpty() ? BROWSE_TIME : SEARCH_TIME).toNanos();
    for (int i = 0; i < unread.size(); i++) {
      Range range = unread.get(i);
      long leftNs = endNs - System.nanoTime();
      if (leftNs <= 0 && i > 0) {
        isCut = true;
        scanned.add(range.endingAt(range.from()));
      } else {
        // A search goes through all partitions abreast, and so finds the nearest matches first.
        long shareNs = search.isEmpty() ? leftNs : leftNs / (unread.size() - i);
        scanned.add(scan(range, unread.size(), System.nanoTime() + shareNs, endNs));
      }
    }
    return scanned;
  }

  /** Sends no further request after {@code fetchEndNs}, and stops at {@code endNs}. */
  private Range scan(Range range, int partitions, long fetchEndNs, long endNs) {
    TopicPartition partition = new TopicPartition(topic, range.partition());
    int searchBytes =
        Math.max(MIN_FETCH_BYTES, Math.min(MAX_FETCH_BYTES, SEARCH_BYTES / partitions));
    PartitionScan scan =
        new PartitionScan(
            partition,
            range.from(),
            range.to(),
            search.isEmpty() ? maxRecords + 1 : SEARCH_SLICE_OFFSETS,
            search.isEmpty() ? MIN_FETCH_BYTES : searchBytes,
            decoding);
    int leaderId = in.layout().leader(partition);
    if (failedLeaders.containsKey(leaderId)) {
      fail(partition, failedLeaders.get(leaderId));
      return range.endingAt(range.from());
    }
    try {
      Peer leader = in.calls().peer(leaderId);
      boolean goesOn = true;
      while (goesOn) {
        goesOn =
            offer(range.partition(), scan.next(leader))
                && !scan.isDone()
                && System.nanoTime() - (scan.hasFetched() ? endNs : fetchEndNs) < 0;
      }
    } catch (FetchedBatches.RejectedException e) {
      fail(partition, BrokerCalls.failure(leaderId, e));
    } catch (IOException e) {
      failedLeaders.put(leaderId, BrokerCalls.failure(leaderId, e));
      fail(partition, BrokerCalls.failure(leaderId, e));
    }
    return range.endingAt(scan.position());
  }

  /** Returns false once the partition can add nothing more to this step. */
  private boolean offer(int partition, List<ShownRecord> records) {
    for (ShownRecord record : records) {
      if ((showsAborted || !record.isAborted()) && record.matches(search)) {
        record.shorten();
        if (!merge.offer(partition, record)) {
          return false;
        }
      }
    }
    return true;
  }

  private void fail(TopicPartition partition, String message) {
    failures.put(partition.partition(), new Failure(partition.partition(), message));
  }
}
