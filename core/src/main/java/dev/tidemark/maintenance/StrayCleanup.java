package dev.tidemark.maintenance;

import dev.tidemark.env.Background;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.logdir.StrayReplica;
import dev.tidemark.metadata.InterBrokerListener;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.protocol.PeerConnection;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the stray directories of replicas that have moved, one at a time. Owned by shard 0.
 *
 * <p>The metadata does not show whether an unclean election or a quorum recovery has left records
 * only in a stray. So its last batch is checked against the leader's log, as a follower's would be
 * (KIP-101), once all replicas are in sync. Any doubt keeps the directory.
 */
public final class StrayCleanup {
  private static final Logger LOG = LoggerFactory.getLogger(StrayCleanup.class);
  private static final String QUEUE = "strays";
  private static final long ROUND_INTERVAL_MS = 5_000;
  private static final long TIMEOUT_MS = 10_000;
  private static final short VERSION = 4;

  private final int nodeId;
  private final Shard shard;
  private final MetadataView view;
  private final Dialer dialer;
  private final String listener;
  private final Queue<StrayReplica> round = new ArrayDeque<>();
  private final List<StrayReplica> nextRound = new ArrayList<>();
  private boolean isStopped;

  /** {@code listener} is the name of the inter-broker listener. */
  public StrayCleanup(int nodeId, Shard shard, MetadataView view, Dialer dialer, String listener) {
    this.nodeId = nodeId;
    this.shard = shard;
    this.view = view;
    this.dialer = dialer;
    this.listener = listener;
  }

  /** Sets a timer only while a stray of a known partition is undecided. */
  public void start(List<LogDirectory> logDirs) {
    List<LogDirectory> withStrays = logDirs.stream().filter(LogDirectory::mayHaveStrays).toList();
    if (withStrays.isEmpty()) {
      return;
    }
    Background.Work<List<StrayReplica>> listing =
        () -> {
          List<StrayReplica> strays = new ArrayList<>();
          for (LogDirectory logDir : withStrays) {
            strays.addAll(StrayReplica.listIn(logDir));
          }
          return strays;
        };
    shard
        .background()
        .run(
            QUEUE,
            listing,
            Reply.of(
                strays -> {
                  nextRound.addAll(strays);
                  checkNext();
                },
                cause -> LOG.warn("Cannot list the stray directories: {}", cause.getMessage())));
  }

  public void stop() {
    isStopped = true;
  }

  private void checkNext() {
    while (!isStopped && !round.isEmpty()) {
      StrayReplica stray = round.remove();
      if (inSyncLeaderOf(stray.id()) != null) {
        inBackground(stray, stray::readEnd, end -> ask(stray, end));
        return;
      }
      if (stateOf(stray.id()) != null) {
        nextRound.add(stray);
      }
    }
    if (!isStopped && !nextRound.isEmpty()) {
      round.addAll(nextRound);
      nextRound.clear();
      shard.timers().schedule(ROUND_INTERVAL_MS, this::checkNext);
    }
  }

  private @Nullable PartitionRegistration stateOf(LogId id) {
    TopicImage topic = view.image().topics().getTopic(id.topicId());
    return topic == null || !topic.name().equals(id.topic())
        ? null
        : topic.partitions().get(id.partition());
  }

  /** Null unless every replica is in sync. */
  private @Nullable Node inSyncLeaderOf(LogId id) {
    PartitionRegistration state = stateOf(id);
    if (state == null || state.isr.length < state.replicas.length) {
      return null;
    }
    BrokerRegistration leader = view.image().cluster().broker(state.leader);
    return leader == null ? null : InterBrokerListener.of(leader, listener);
  }

  private void ask(StrayReplica stray, EpochEnd end) {
    PartitionRegistration state = stateOf(stray.id());
    Node leader = inSyncLeaderOf(stray.id());
    if (state == null || leader == null) {
      postpone(stray);
      return;
    }
    if (end.equals(EpochEnd.UNDEFINED)) {
      delete(stray);
      return;
    }
    var partition =
        new OffsetForLeaderPartition()
            .setPartition(stray.id().partition())
            .setCurrentLeaderEpoch(state.leaderEpoch)
            .setLeaderEpoch(end.epoch());
    var request = new OffsetForLeaderEpochRequestData().setReplicaId(-1);
    request
        .topics()
        .add(
            new OffsetForLeaderTopic()
                .setTopic(stray.id().topic())
                .setPartitions(List.of(partition)));
    PeerConnection connection =
        new PeerConnection(
            dialer, shard.timers(), "broker-" + nodeId + "-fetcher", leader.host(), leader.port());
    connection.send(
        ApiKeys.OFFSET_FOR_LEADER_EPOCH,
        VERSION,
        request,
        TIMEOUT_MS,
        new PeerConnection.ResponseHandler() {
          @Override
          public void onResponse(ApiMessage response) {
            connection.close();
            ((OffsetForLeaderEpochResponseData) response)
                .topics().stream()
                    .flatMap(topic -> topic.partitions().stream())
                    .filter(one -> one.errorCode() == Errors.NONE.code())
                    .findFirst()
                    .ifPresentOrElse(
                        one -> decide(stray, end, new EpochEnd(one.leaderEpoch(), one.endOffset())),
                        () -> postpone(stray));
          }

          @Override
          public void onFailed(PeerConnection.Failure failure) {
            connection.close();
            postpone(stray);
          }
        });
  }

  private void decide(StrayReplica stray, EpochEnd own, EpochEnd leaders) {
    if (isStopped || inSyncLeaderOf(stray.id()) == null) {
      postpone(stray);
    } else if (leaders.epoch() == own.epoch()
        && leaders.endOffsetExclusive() >= own.endOffsetExclusive()) {
      delete(stray);
    } else {
      LOG.warn(
          "{} has records that the leader of {} lacks, up to offset {} in leader epoch {}; it stays until you delete it",
          stray.path(),
          stray.id(),
          own.endOffsetExclusive() - 1,
          own.epoch());
      checkNext();
    }
  }

  private void postpone(StrayReplica stray) {
    nextRound.add(stray);
    checkNext();
  }

  private void delete(StrayReplica stray) {
    inBackground(
        stray,
        () -> {
          stray.delete();
          return stray;
        },
        deleted -> {
          LOG.info("Deleted {}, since its replica is in sync elsewhere", stray.path());
          checkNext();
        });
  }

  private <T> void inBackground(StrayReplica stray, Background.Work<T> work, Consumer<T> next) {
    Consumer<Throwable> keep =
        cause -> {
          LOG.warn("{} stays until you delete it: {}", stray.path(), cause.getMessage());
          checkNext();
        };
    shard.background().run(QUEUE, work, Reply.of(next, keep));
  }
}
