package dev.tidemark.api.share;

import dev.tidemark.share.GroupBudget.Holder;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ShareRequestMetadata;
import org.jspecify.annotations.Nullable;

/** The partitions that one member of a share group reads from this broker. */
final class ShareSession {
  private final Member member;
  private final String connectionId;
  private final String client;

  /** For each partition, whether the next response must list it even without records. */
  private final Map<PartitionId, Boolean> partitions = new LinkedHashMap<>();

  private int nextEpoch = 1;
  private Runnable endFetch = () -> {};

  /** A member of a share group. */
  record Member(String group, String id) implements Comparable<Member> {
    private static final int MAX_ID_LENGTH = 36;
    private static final Comparator<Member> ORDER =
        Comparator.comparing(Member::group).thenComparing(Member::id);

    /** Throws InvalidRequestException if Kafka would reject the ids. */
    static Member of(@Nullable String group, @Nullable String id) {
      if (group == null) {
        throw new InvalidRequestException("Invalid group id in the request.");
      }
      if (id == null || id.isEmpty() || id.length() > MAX_ID_LENGTH) {
        throw new InvalidRequestException("Invalid member id in the request.");
      }
      return new Member(group, id);
    }

    @Override
    public int compareTo(Member other) {
      return ORDER.compare(this, other);
    }
  }

  ShareSession(Member member, String connectionId, String client) {
    this.member = member;
    this.connectionId = connectionId;
    this.client = client;
  }

  Member member() {
    return member;
  }

  String connectionId() {
    return connectionId;
  }

  /** The principal and host that opened the session. */
  Holder holder() {
    return new Holder(member.group(), client);
  }

  String client() {
    return client;
  }

  Set<PartitionId> partitions() {
    return partitions.keySet();
  }

  void add(PartitionId partition) {
    partitions.putIfAbsent(partition, true);
  }

  /** Lets all other partitions go first in the next fetch. */
  void moveToEnd(PartitionId partition) {
    Boolean isDue = partitions.remove(partition);
    if (isDue != null) {
      partitions.put(partition, isDue);
    }
  }

  /** Whether a response must list the partition. After an error, the next one must too. */
  boolean mustList(PartitionId partition, PartitionData data) {
    boolean hasError = data.errorCode() != Errors.NONE.code();
    Boolean wasDue = partitions.replace(partition, hasError);
    return hasError || !data.acquiredRecords().isEmpty() || Boolean.TRUE.equals(wasDue);
  }

  /** Counts a request. Throws if it has the wrong epoch. */
  void advance(int epoch) {
    if (epoch != nextEpoch) {
      throw Errors.INVALID_SHARE_SESSION_EPOCH.exception();
    }
    nextEpoch = ShareRequestMetadata.nextEpoch(epoch);
  }

  /** Ends the fetch that may be waiting, and sets the action that ends the next one. */
  void replaceFetch(Runnable endNext) {
    Runnable previous = endFetch;
    endFetch = endNext;
    previous.run();
  }
}
