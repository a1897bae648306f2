package dev.tidemark.partition.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.Batches;
import dev.tidemark.log.LogOpenOptions;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.HeldBackground;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.RoleListener;
import dev.tidemark.replica.SingleReplica;
import dev.tidemark.replica.isr.CommittedPartition;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import dev.tidemark.virtual.VirtualTimers;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A fetch releases the file slices that it read but does not send. */
class FetchAttemptReleaseTest {
  private static final LogId ID = new LogId("events", 0, new Uuid(1, 2));
  private static final String TRANSACTIONS = "events-0/00000000000000000000.txnindex";

  private final VirtualDisk disk = new VirtualDisk(1);
  private final VirtualClock clock = new VirtualClock(1_000_000);
  private final Partitions partitions = new Partitions(new MetadataView());

  @BeforeEach
  void hostAPartitionWithAnAbortedTransaction() throws Exception {
    PartitionLog log =
        PartitionLog.open(
            ID,
            disk.root().directory(ID.dirName()),
            LogConfig.defaults(),
            LogOpenOptions.unknown(),
            clock);
    HostedReplica replica =
        new HostedReplica(
            log,
            0,
            SingleReplica.context(1, new HeldBackground(), new VirtualTimers(clock), clock),
            RoleListener.NONE);
    replica.apply(new CommittedPartition(1, 0, 0, List.of(1), List.of(1)), 1);
    PartitionLeader leader = Objects.requireNonNull(replica.leader());
    leader.append(Batches.transactional(7, 0, 0, clock.wallMs(), "a"), AppendOrigin.COORDINATOR);
    leader.append(Batches.marker(7, 0, false, 0, clock.wallMs()), AppendOrigin.COORDINATOR);
    partitions.host(replica);
    log.files().releaseIdleFiles();
    log.files().releaseIdleFiles();
  }

  private FetchAttempt attempt() {
    PartitionFetch wanted =
        new PartitionFetch(
            new PartitionFetch.Key(null, ID.topicId(), ID.partition()), 0, -1, -1, 5000);
    FetchAttempt attempt =
        new FetchAttempt(
            partitions,
            new ConsumerFetch(
                new FetchReader(true, (short) 17, "", false, FetchReader.Purpose.RECORDS),
                List.of(),
                0,
                5000,
                0),
            ReplicaSelector.LEADER,
            replica -> Errors.NONE);
    attempt.readAll(List.of(wanted));
    return attempt;
  }

  @Test
  void theSliceIsReleasedIfTheAbortedTransactionsCannotBeRead() {
    disk.rot(TRANSACTIONS, 0);
    PartitionData data = attempt().parts().get(0).data();
    assertThat(data.errorCode()).isEqualTo(Errors.KAFKA_STORAGE_ERROR.code());
    assertThat(disk.slicesInUse()).isZero();
  }

  @Test
  void theSliceIsReleasedIfTheFetchHasToWait() {
    FetchAttempt attempt = attempt();
    assertThat(FetchResponse.recordsSize(attempt.parts().get(0).data())).isPositive();
    assertThat(disk.slicesInUse()).isEqualTo(1);
    attempt.release();
    assertThat(disk.slicesInUse()).isZero();
  }
}
