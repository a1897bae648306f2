package dev.tidemark.api.fetch;

import static org.apache.kafka.common.acl.AclOperation.READ;

import dev.tidemark.acl.Permissions;
import dev.tidemark.network.Request;
import dev.tidemark.network.Steps;
import dev.tidemark.partition.request.FetchResult;
import dev.tidemark.partition.request.PartitionFetch;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.jspecify.annotations.Nullable;

/**
 * The partitions in a consumer's fetch that the consumer is not authorized to read. All partitions
 * of the fetch session are checked on every request, so that revoking a permission takes effect at
 * once.
 *
 * @param others the permitted partitions, in order
 * @param errors the denied partitions, by their position in the whole fetch
 */
record DeniedPartitions(List<FetchedPartition> others, SortedMap<Integer, PartitionData> errors) {

  /** Checks the partitions in {@link Steps}. {@code caller} is null without an authorizer. */
  static void among(
      List<FetchedPartition> requested,
      Request request,
      @Nullable Permissions caller,
      Consumer<DeniedPartitions> done) {
    if (caller == null) {
      done.accept(new DeniedPartitions(requested, Collections.emptySortedMap()));
      return;
    }
    DeniedPartitions denied =
        new DeniedPartitions(new ArrayList<>(requested.size()), new TreeMap<>());
    Steps.forEach(
        request, requested, next -> denied.check(next, caller), () -> done.accept(denied));
  }

  private void check(FetchedPartition next, Permissions caller) {
    PartitionFetch.Key key = next.key();
    Errors error = isTopicPermitted(key) ? Errors.NONE : checkTopic(key, caller);
    if (error == Errors.NONE) {
      others.add(next);
    } else {
      int position = others.size() + errors.size();
      errors.put(position, FetchResponse.partitionResponse(key.partition(), error));
    }
  }

  /** Spares the ACL lookup for all but the first of a topic's consecutive partitions. */
  private boolean isTopicPermitted(PartitionFetch.Key key) {
    if (others.isEmpty()) {
      return false;
    }
    PartitionFetch.Key last = others.get(others.size() - 1).key();
    return last.topicId().equals(key.topicId()) && Objects.equals(last.topic(), key.topic());
  }

  private static Errors checkTopic(PartitionFetch.Key key, Permissions caller) {
    return key.topic() == null
        ? caller.checkTopic(READ, key.topicId())
        : caller.checkTopic(READ, key.topic());
  }

  boolean areAllDenied() {
    return others.isEmpty() && !errors.isEmpty();
  }

  /** Adds the errors to the result for {@link #others}, giving the result of the whole fetch. */
  FetchResult addTo(FetchResult read) {
    if (errors.isEmpty()) {
      return read;
    }
    int size = others.size() + errors.size();
    List<PartitionData> all = new ArrayList<>(size);
    Iterator<PartitionData> permitted = read.partitions().iterator();
    for (int i = 0; i < size; i++) {
      PartitionData error = errors.get(i);
      all.add(error == null ? permitted.next() : error);
    }
    return new FetchResult(all, read.needsLease());
  }
}
