package dev.tidemark.api.share;

import dev.tidemark.api.share.ShareSession.Member;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.shard.ShardCalls;
import dev.tidemark.share.GroupBudget;
import dev.tidemark.share.GroupBudget.Holder;
import dev.tidemark.share.SharePartitions;
import dev.tidemark.share.ShareSettings;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.errors.ShareSessionLimitReachedException;
import org.apache.kafka.common.protocol.Errors;

/**
 * A broker's share sessions. A session ends with its connection, which releases the member's
 * records. All are on shard 0, so that a member's session on a new connection replaces its old one.
 */
public final class ShareSessions {
  private static final int SESSION_BYTES = 512;
  private static final int PARTITION_BYTES = 160;

  /** A client may hold most slots, since all consumers behind a proxy look like one. */
  private static final int SESSIONS_PER_FREE_SLOT = 8;

  /** Bounds the work of each ShareFetch request. */
  static final int MAX_PARTITIONS = 10_000;

  private final ShardCalls<SharePartitions> shards;
  private final MetadataView view;
  private final Function<String, ShareSettings> settings;
  private final int maxSessions;
  private final int maxMembers;
  private final Map<String, Integer> countsByGroup = new HashMap<>();
  private final Map<String, Integer> countsByClient = new HashMap<>();
  private final GroupBudget bytes;
  private final Map<Member, ShareSession> sessions = new HashMap<>();
  private final Map<String, Set<ShareSession>> byConnection = new HashMap<>();

  public ShareSessions(
      ShardCalls<SharePartitions> shards,
      MetadataView view,
      Function<String, ShareSettings> settings,
      int maxSessions,
      int maxMembers,
      long maxBytes) {
    this.settings = settings;
    this.shards = shards;
    this.view = view;
    this.maxSessions = maxSessions;
    this.maxMembers = maxMembers;
    this.bytes = new GroupBudget(maxBytes);
  }

  /** Replaces the member's session, whose locks stay. Throws if a limit is reached. */
  ShareSession open(
      Member member, String connectionId, String client, Set<PartitionId> partitions) {
    ShareSession old = sessions.get(member);
    if (old != null) {
      remove(old);
      old.partitions().stream()
          .filter(one -> !partitions.contains(one))
          .forEach(one -> leave(member, one));
    }
    try {
      checkSlots(member.group(), client);
      checkCapacity(
          new Holder(member.group(), client),
          partitions.size(),
          bytesOf(member, partitions.size()));
    } catch (ShareSessionLimitReachedException e) {
      if (old != null) {
        release(member);
      }
      throw e;
    }
    ShareSession session = new ShareSession(member, connectionId, client);
    partitions.forEach(session::add);
    sessions.put(member, session);
    count(session, 1);
    byConnection.computeIfAbsent(connectionId, id -> new LinkedHashSet<>()).add(session);
    bytes.add(session.holder(), bytesOf(member, partitions.size()));
    return session;
  }

  /** Throws if the member has no session. */
  ShareSession get(Member member) {
    ShareSession session = sessions.get(member);
    if (session == null) {
      throw Errors.SHARE_SESSION_NOT_FOUND.exception();
    }
    return session;
  }

  /** Adds partitions to a session. Throws if a limit is reached. */
  void add(ShareSession session, Set<PartitionId> partitions) {
    int added =
        (int) partitions.stream().filter(one -> !session.partitions().contains(one)).count();
    if (added > 0) {
      checkCapacity(
          session.holder(), session.partitions().size() + added, (long) added * PARTITION_BYTES);
      partitions.forEach(session::add);
      bytes.add(session.holder(), (long) added * PARTITION_BYTES);
    }
  }

  /**
   * Removes a partition from a session. The member keeps its locks there until the session ends.
   */
  void forget(ShareSession session, PartitionId partition) {
    if (isOpen(session) && session.partitions().remove(partition)) {
      bytes.add(session.holder(), -PARTITION_BYTES);
      leave(session.member(), partition);
    }
  }

  /** A session needs no membership, so a group can have more sessions than it may have members. */
  private void checkSlots(String group, String client) {
    if (sessions.size() >= maxSessions) {
      throw limitReached(
          "The broker has %d share sessions. Raise group.share.max.share.sessions."
              .formatted(maxSessions));
    }
    int held = countsByGroup.getOrDefault(group, 0);
    if (held >= Math.max(maxMembers, maxSessions - sessions.size())) {
      throw limitReached(
          "The group has %d share sessions, and the rest are kept for other groups. Close unused consumers, or raise group.share.max.share.sessions."
              .formatted(held));
    }
    int ofClient = countsByClient.getOrDefault(client, 0);
    if (ofClient >= maxMembers
        && ofClient / SESSIONS_PER_FREE_SLOT >= maxSessions - sessions.size()) {
      throw limitReached(
          "This user and host have %d share sessions, and the rest are kept for other clients. Close unused consumers, or raise group.share.max.share.sessions."
              .formatted(ofClient));
    }
  }

  private void count(ShareSession session, int change) {
    countsByGroup.merge(session.member().group(), change, Integer::sum);
    countsByGroup.remove(session.member().group(), 0);
    countsByClient.merge(session.client(), change, Integer::sum);
    countsByClient.remove(session.client(), 0);
  }

  private void checkCapacity(Holder holder, int partitions, long addedBytes) {
    if (partitions > MAX_PARTITIONS) {
      throw limitReached(
          "A share session may have %d partitions. Use more consumers.".formatted(MAX_PARTITIONS));
    }
    if (!bytes.admits(holder, addedBytes)) {
      throw limitReached(
          "Share sessions take their whole share of the broker's heap. Stop some share consumers, or raise -Xmx in TIDEMARK_HEAP_OPTS.");
    }
  }

  private static ShareSessionLimitReachedException limitReached(String message) {
    return new ShareSessionLimitReachedException(message);
  }

  private static long bytesOf(Member member, int partitions) {
    return SESSION_BYTES + 2L * member.group().length() + (long) partitions * PARTITION_BYTES;
  }

  /** Ends a session and releases its member's records. */
  void close(ShareSession session) {
    if (isOpen(session)) {
      remove(session);
      release(session.member());
    }
  }

  void onDisconnect(String connectionId) {
    List.copyOf(byConnection.getOrDefault(connectionId, Set.of())).forEach(this::close);
  }

  private void remove(ShareSession session) {
    if (sessions.remove(session.member(), session)) {
      count(session, -1);
      byConnection.computeIfPresent(
          session.connectionId(), (id, all) -> all.remove(session) && all.isEmpty() ? null : all);
      bytes.add(session.holder(), -bytesOf(session.member(), session.partitions().size()));
      session.replaceFetch(() -> {});
    }
  }

  /**
   * Covers all shards, since the member may hold locks in partitions that have left its session.
   */
  private void release(Member member) {
    ShareSettings current = settings.apply(member.group());
    for (int i = 0; i < shards.placement().count(); i++) {
      shards.run(i, owner -> owner.release(member.group(), member.id(), current));
    }
  }

  private void leave(Member member, PartitionId partition) {
    TopicIdPartition id = partition.in(view.image());
    if (id != null) { // otherwise its share partition has closed
      ShareSettings current = settings.apply(member.group());
      shards.run(
          shards.placement().ownerOf(id.topic(), id.partition()),
          owner -> owner.leave(member.group(), member.id(), current, id));
    }
  }

  boolean isOpen(ShareSession session) {
    return session.equals(sessions.get(session.member()));
  }
}
