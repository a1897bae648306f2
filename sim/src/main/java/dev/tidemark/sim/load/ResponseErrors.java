package dev.tidemark.sim.load;

import static java.util.Objects.requireNonNull;

import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.AddOffsetsToTxnResponse;
import org.apache.kafka.common.requests.AddPartitionsToTxnResponse;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatResponse;
import org.apache.kafka.common.requests.DeleteRecordsResponse;
import org.apache.kafka.common.requests.EndTxnResponse;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.FindCoordinatorResponse;
import org.apache.kafka.common.requests.InitProducerIdResponse;
import org.apache.kafka.common.requests.ListOffsetsResponse;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.requests.OffsetCommitResponse;
import org.apache.kafka.common.requests.OffsetFetchResponse;
import org.apache.kafka.common.requests.ProduceResponse;
import org.apache.kafka.common.requests.ShareGroupHeartbeatResponse;
import org.apache.kafka.common.requests.StreamsGroupHeartbeatResponse;
import org.apache.kafka.common.requests.TxnOffsetCommitResponse;
import org.jspecify.annotations.Nullable;

/**
 * The errors that a fault, an election or a competing client can cause, by API. Kafka's clients
 * retry others too, but an error such as CORRUPT_MESSAGE for a valid batch would come back on every
 * retry. {@code RequiredService} checks that these errors also end.
 */
final class ResponseErrors {
  private static final Set<Errors> OF_PARTITIONS =
      Set.of(
          Errors.NOT_LEADER_OR_FOLLOWER,
          Errors.LEADER_NOT_AVAILABLE,
          Errors.UNKNOWN_TOPIC_OR_PARTITION,
          Errors.UNKNOWN_TOPIC_ID,
          Errors.KAFKA_STORAGE_ERROR,
          Errors.REQUEST_TIMED_OUT);

  private static final Set<Errors> OF_LOOKUPS =
      with(
          OF_PARTITIONS,
          Errors.FENCED_LEADER_EPOCH,
          Errors.UNKNOWN_LEADER_EPOCH,
          Errors.OFFSET_NOT_AVAILABLE);

  /** The model and the main reader decide whether an offset is out of range. */
  private static final Set<Errors> OF_READS = with(OF_LOOKUPS, Errors.OFFSET_OUT_OF_RANGE);

  private static final Set<Errors> OF_WRITES =
      with(
          OF_PARTITIONS,
          Errors.NOT_ENOUGH_REPLICAS,
          Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
          Errors.THROTTLING_QUOTA_EXCEEDED);

  private static final Set<Errors> OF_COORDINATORS =
      Set.of(
          Errors.COORDINATOR_NOT_AVAILABLE,
          Errors.COORDINATOR_LOAD_IN_PROGRESS,
          Errors.NOT_COORDINATOR,
          Errors.REQUEST_TIMED_OUT);

  private static final Set<Errors> OF_MEMBERS =
      with(OF_COORDINATORS, Errors.UNKNOWN_MEMBER_ID, Errors.FENCED_MEMBER_EPOCH);

  private static final Set<Errors> OF_OFFSETS =
      with(
          OF_COORDINATORS,
          Errors.UNKNOWN_MEMBER_ID,
          Errors.STALE_MEMBER_EPOCH,
          Errors.UNKNOWN_TOPIC_OR_PARTITION);

  /** What a transactional producer retries, from its coordinator or from a verification. */
  static final Set<Errors> OF_TRANSACTIONS =
      with(OF_COORDINATORS, Errors.CONCURRENT_TRANSACTIONS, Errors.UNKNOWN_TOPIC_OR_PARTITION);

  private record Rule(Function<ApiMessage, AbstractResponse> wrap, Set<Errors> allowed) {}

  private static final Map<ApiKeys, Rule> RULES =
      Map.ofEntries(
          rule(ApiKeys.PRODUCE, ProduceResponseData.class, ProduceResponse::new, OF_WRITES),
          rule(ApiKeys.FETCH, FetchResponseData.class, FetchResponse::of, OF_READS),
          rule(
              ApiKeys.LIST_OFFSETS,
              ListOffsetsResponseData.class,
              ListOffsetsResponse::new,
              OF_LOOKUPS),
          rule(
              ApiKeys.DELETE_RECORDS,
              DeleteRecordsResponseData.class,
              DeleteRecordsResponse::new,
              OF_READS),
          rule(
              ApiKeys.METADATA,
              MetadataResponseData.class,
              data -> new MetadataResponse(data, ApiKeys.METADATA.latestVersion()),
              OF_PARTITIONS),
          rule(
              ApiKeys.FIND_COORDINATOR,
              FindCoordinatorResponseData.class,
              FindCoordinatorResponse::new,
              OF_COORDINATORS),
          rule(
              ApiKeys.CONSUMER_GROUP_HEARTBEAT,
              ConsumerGroupHeartbeatResponseData.class,
              ConsumerGroupHeartbeatResponse::new,
              OF_MEMBERS),
          rule(
              ApiKeys.SHARE_GROUP_HEARTBEAT,
              ShareGroupHeartbeatResponseData.class,
              ShareGroupHeartbeatResponse::new,
              OF_MEMBERS),
          rule(
              ApiKeys.STREAMS_GROUP_HEARTBEAT,
              StreamsGroupHeartbeatResponseData.class,
              StreamsGroupHeartbeatResponse::new,
              OF_MEMBERS),
          rule(
              ApiKeys.OFFSET_COMMIT,
              OffsetCommitResponseData.class,
              OffsetCommitResponse::new,
              OF_OFFSETS),
          rule(
              ApiKeys.OFFSET_FETCH,
              OffsetFetchResponseData.class,
              data -> new OffsetFetchResponse(data, ApiKeys.OFFSET_FETCH.latestVersion()),
              with(OF_OFFSETS, Errors.UNSTABLE_OFFSET_COMMIT)),
          rule(
              ApiKeys.INIT_PRODUCER_ID,
              InitProducerIdResponseData.class,
              InitProducerIdResponse::new,
              OF_COORDINATORS),
          rule(
              ApiKeys.ADD_PARTITIONS_TO_TXN,
              AddPartitionsToTxnResponseData.class,
              AddPartitionsToTxnResponse::new,
              OF_COORDINATORS),
          rule(
              ApiKeys.ADD_OFFSETS_TO_TXN,
              AddOffsetsToTxnResponseData.class,
              AddOffsetsToTxnResponse::new,
              OF_COORDINATORS),
          rule(
              ApiKeys.TXN_OFFSET_COMMIT,
              TxnOffsetCommitResponseData.class,
              TxnOffsetCommitResponse::new,
              OF_COORDINATORS),
          rule(ApiKeys.END_TXN, EndTxnResponseData.class, EndTxnResponse::new, OF_COORDINATORS));

  private ResponseErrors() {}

  private static Set<Errors> with(Set<Errors> errors, Errors... more) {
    Set<Errors> all = EnumSet.copyOf(errors);
    all.addAll(List.of(more));
    return all;
  }

  private static <T> Map.Entry<ApiKeys, Rule> rule(
      ApiKeys api, Class<T> type, Function<T, AbstractResponse> wrap, Set<Errors> allowed) {
    return Map.entry(api, new Rule(response -> wrap.apply(type.cast(response)), allowed));
  }

  /** Whether the response is missing or has an error. Its API must have a rule. */
  static boolean any(@Nullable ApiMessage response) {
    return response == null
        || errorsOf(response, requireNonNull(ruleOf(response))).findAny().isPresent();
  }

  /** The errors that neither a fault nor {@code expected} explains; none if the API has no rule. */
  static List<Errors> unexplained(ApiMessage response, Set<Errors> expected) {
    Rule rule = ruleOf(response);
    return rule == null
        ? List.of()
        : errorsOf(response, rule)
            .filter(error -> !rule.allowed.contains(error) && !expected.contains(error))
            .sorted()
            .toList();
  }

  /** Whether a fault can cause this error of a read through the HTTP API's operations. */
  static boolean isPossibleForRead(Errors error) {
    return OF_READS.contains(error);
  }

  private static @Nullable Rule ruleOf(ApiMessage response) {
    return RULES.get(ApiKeys.forId(response.apiKey()));
  }

  private static Stream<Errors> errorsOf(ApiMessage response, Rule rule) {
    return rule.wrap.apply(response).errorCounts().keySet().stream()
        .filter(error -> error != Errors.NONE);
  }
}
