package dev.tidemark.server.join;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.controller.member.AdmissionRequest;
import dev.tidemark.controller.member.Member;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Shard;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.node.Broker;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.quorum.QuorumVoter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the active controller when a spare has started at another address, as a container without a
 * fixed name does. Brokers register at each start and Raft updates the voters, but a spare's
 * address is stored when it joins.
 */
public final class SpareAddress implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SpareAddress.class);
  private static final long RETRY_BACKOFF_MS = 1_000;

  private final BrokerConfig config;
  private final Broker node;
  private final Shard control;
  private final List<Directory> logDirs;
  private final Thread updates = new Thread(this::run, "spare-address");

  public SpareAddress(BrokerConfig config, Broker node, Shard control, List<Directory> logDirs) {
    this.config = config;
    this.node = node;
    this.control = control;
    this.logDirs = logDirs;
    updates.setDaemon(true);
  }

  /** Call after the startup. A voter may have become a spare while it was down. */
  public void start() {
    if (config.cluster().isController() && !config.cluster().isStandalone()) {
      updates.start();
    }
  }

  private void run() {
    try {
      while (!isUpToDate()) {
        Thread.sleep(RETRY_BACKOFF_MS);
      }
    } catch (InterruptedException | RejectedExecutionException e) {
      LOG.debug("The node is stopping", e);
    } catch (IOException | InvalidConfigException e) {
      LOG.warn(
          "This spare cannot become a voter until it has reported its address: {}", e.getMessage());
    }
  }

  /** Repeats the request for admission, which the same disk is granted again. */
  private boolean isUpToDate() throws IOException, InterruptedException {
    BlockingQueue<List<QuorumVoter>> known = new ArrayBlockingQueue<>(1);
    control.execute(() -> known.add(node.isMetadataCurrent() ? node.voters() : List.of()));
    List<QuorumVoter> quorum = known.take();
    if (quorum.isEmpty()) {
      return false;
    }
    MetadataImage image = node.committedMetadata();
    Member stored = Member.find(image, config.nodeId());
    if (stored == null || !stored.isSpare()) {
      return true;
    }
    List<Uuid> directories = new ArrayList<>();
    for (Directory logDir : logDirs) {
      LogDirIdentity.read(logDir).ifPresent(identity -> directories.add(identity.directoryId()));
    }
    OwnAddresses own = new OwnAddresses(config);
    if (!directories.remove(stored.directoryId())
        || Objects.equals(stored.controllerAddress(), own.controller())) {
      return true;
    }
    if (!ClusterFeatures.hasUpgradedFormat(image)) {
      return false; // release 0.3.0 would take the request for a replacement of the disk
    }
    Member moved =
        new Member(stored.id(), stored.directoryId(), own.broker(), own.controller(), true);
    List<QuorumAddress> voters =
        quorum.stream().flatMap(voter -> Stream.ofNullable(voter.address())).toList();
    try (PeerCalls calls = new PeerCalls(config)) {
      var request =
          new AdmissionRequest(
              moved, AdmissionRequest.NO_ID, String.valueOf(stored.id()), directories);
      return calls.requestAdmission(new Peer.Cluster("", voters), request).error() == Errors.NONE;
    }
  }

  @Override
  public void close() {
    updates.interrupt();
  }
}
