package dev.tidemark.logdir;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class BrokerEpochFilesTest {
  private static final BrokerEpochFiles.Stored RUNNING =
      new BrokerEpochFiles.Stored(7, Set.of(Uuid.ONE_UUID));

  private final Directory directory = new VirtualDisk(1).root();

  @BeforeEach
  void run() throws IOException {
    directory.writeAtomically("meta.properties", new byte[0]);
    BrokerEpochFiles.write(directory, RUNNING);
  }

  @Test
  void theEpochSurvivesACrashAndACleanShutdown() throws IOException {
    assertThat(BrokerEpochFiles.read(directory)).isEqualTo(RUNNING);

    BrokerEpochFiles.writeCleanMarker(directory, 7);
    assertThat(BrokerEpochFiles.read(directory).brokerEpoch()).isEqualTo(7);

    directory.delete(BrokerEpochFiles.CLEAN_MARKER); // by a start that fails
    assertThat(BrokerEpochFiles.read(directory)).isEqualTo(RUNNING);
  }

  @Test
  void rewritingMetaPropertiesIsNotMistakenForACopy() throws IOException {
    VirtualDisk disk = new VirtualDisk(1);
    Directory original = disk.root();
    original.writeAtomically("meta.properties", new byte[0]);
    disk.backUp();
    disk.restore(); // so that a rewritten file has another identity than this copy
    Directory copy = disk.root();
    BrokerEpochFiles.write(copy, RUNNING);

    BrokerEpochFiles.detachFromMetaProperties(copy);
    copy.writeAtomically("meta.properties", new byte[1]);
    assertThat(BrokerEpochFiles.read(copy)).isEqualTo(RUNNING);

    disk.backUp();
    disk.restore();
    assertThat(BrokerEpochFiles.read(disk.root())).isEqualTo(BrokerEpochFiles.UNTRUSTED);
  }

  @Test
  void anIncarnationCountsOnlyUntilTheEpochIsStoredAndNotInACopy() throws IOException {
    VirtualDisk disk = new VirtualDisk(1);
    disk.root().writeAtomically("meta.properties", new byte[0]);
    PendingIncarnations.add(disk.root(), List.of("earlier"), Uuid.ONE_UUID.toString(), 7);
    disk.backUp();
    assertThat(PendingIncarnations.read(disk.root()))
        .containsExactly("metadata-end 7", Uuid.ONE_UUID.toString(), "earlier");

    BrokerEpochFiles.write(disk.root(), RUNNING);
    assertThat(PendingIncarnations.read(disk.root())).isEmpty();

    disk.restore();
    assertThat(PendingIncarnations.read(disk.root())).isEmpty();
  }

  @Test
  void aHotBackupCopiedOverACleanDirectoryIsNotTrusted() throws IOException {
    byte[] backup = directory.readAll("tidemark-broker-epoch");
    BrokerEpochFiles.writeCleanMarker(directory, 7);

    directory.writeAtomically("tidemark-broker-epoch", backup);

    assertThat(BrokerEpochFiles.read(directory)).isEqualTo(BrokerEpochFiles.UNTRUSTED);
  }
}
