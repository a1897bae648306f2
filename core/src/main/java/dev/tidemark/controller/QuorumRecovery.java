package dev.tidemark.controller;

import dev.tidemark.controller.decision.MetadataReplay;
import dev.tidemark.controller.member.Member;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.ReplacedDirectories;
import dev.tidemark.metadata.TierMarks;
import dev.tidemark.quorum.MetadataReplacement;
import dev.tidemark.quorum.QuorumVoter;
import dev.tidemark.quorum.StoredMetadata;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.ProducerIdsRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.image.writer.ImageWriterOptions;
import org.apache.kafka.image.writer.RecordListWriter;
import org.apache.kafka.metadata.LeaderConstants;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * Derives the metadata of a recovered quorum from one survivor's log, which may lack committed
 * records. Every counter therefore skips the values that those records may have issued, and no
 * leader, ISR or registration is trusted. See
 * docs/internals/decisions/0054-a-recovery-starts-a-lineage.md.
 */
public final class QuorumRecovery {
  /** For producer ids, and for metadata offsets, which are also the broker epochs. */
  private static final long ID_GAP = 1_000_000_000;

  /** Far below the gap of a mirror's promotion, at which a log forgets its producers. */
  private static final int EPOCH_GAP = 10_000;

  private final StoredMetadata stored;
  private final MetadataImage image;

  public QuorumRecovery(StoredMetadata stored) {
    this.stored = stored;
    MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
    MetadataReplay.replay(delta, stored.records());
    MetadataReplay.orderScramChanges(delta);
    this.image = delta.apply(MetadataProvenance.EMPTY);
  }

  /** The metadata as the survivor last saw it. */
  public MetadataImage image() {
    return image;
  }

  /** The start of the new log, with {@code self} as its only voter. */
  public MetadataReplacement.Start start(QuorumVoter self, String listenerName, Uuid recoveryId) {
    long endOffset = stored.endOffset() + ID_GAP;
    RecordListWriter writer = new RecordListWriter();
    image.write(writer, new ImageWriterOptions.Builder(image).build());
    List<ApiMessageAndVersion> records = new ArrayList<>(writer.records());
    for (ApiMessageAndVersion record : records) {
      if (record.message() instanceof PartitionRecord partition) {
        forgetLeaderAndIsr(partition);
      } else if (record.message() instanceof RegisterBrokerRecord broker) {
        // A process that still runs on the old metadata can neither use nor renew this
        // registration.
        broker
            .setBrokerEpoch(endOffset - 1)
            .setIncarnationId(recoveryId)
            .setFenced(true)
            .setInControlledShutdown(false);
      }
    }
    // The other voters get their votes back once they have rejoined.
    stored.voters().stream()
        .filter(
            voter -> voter.nodeId() != self.nodeId() && !voter.directoryId().equals(Uuid.ZERO_UUID))
        .forEach(voter -> records.addAll(Member.spareRecords(image, voter)));
    // The only voter could not be readmitted, since that takes a controller.
    if (ReplacedDirectories.containsAny(image, self.nodeId(), List.of(self.directoryId()))) {
      records.removeIf(record ->
          record.message() instanceof ConfigRecord config
              && config.name().equals(ReplacedDirectories.key(self.nodeId())));
    }
    // The old cluster may still run, and this one's marks may be outdated.
    if (ClusterFeatures.hasUpgradedFormat(image)) {
      records.addAll(TierMarks.disown(image));
    }
    records.removeIf(record -> record.message() instanceof ProducerIdsRecord);
    long nextProducerId = Math.max(0, image.producerIds().nextProducerId()) + ID_GAP;
    var ids =
        new ProducerIdsRecord()
            .setBrokerId(-1)
            .setBrokerEpoch(-1)
            .setNextProducerId(nextProducerId);
    records.add(new ApiMessageAndVersion(ids, (short) 0));
    return new MetadataReplacement.Start(
        records, endOffset, stored.lastEpoch() + EPOCH_GAP, self, listenerName, recoveryId);
  }

  /** A member of the stored ISR may have left it since, so the next election must compare logs. */
  private static void forgetLeaderAndIsr(PartitionRecord partition) {
    partition
        .setLeader(LeaderConstants.NO_LEADER)
        .setIsr(List.of())
        .setEligibleLeaderReplicas(null)
        .setLastKnownElr(null)
        .setLeaderEpoch(Math.addExact(partition.leaderEpoch(), EPOCH_GAP))
        .setPartitionEpoch(Math.addExact(partition.partitionEpoch(), EPOCH_GAP));
  }
}
