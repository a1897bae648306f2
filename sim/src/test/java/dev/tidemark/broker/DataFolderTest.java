package dev.tidemark.broker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.LogId;
import dev.tidemark.sim.VirtualDisk;
import java.io.IOException;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class DataFolderTest {
  /** Else the empty log of a replica that comes back is taken for one that has lost its files. */
  @Test
  void whatWasSyncedOfAPartitionThatHasLeftIsNotExpectedOfTheNextOne() throws IOException {
    DataFolder folder = DataFolder.load(new VirtualDisk(1).root(), new Uuid(1, 1), "boot");
    LogId id = new LogId("tides", 2, new Uuid(2, 2));
    folder.remember(new KnownOffsets.Entry(id, 151, 0, 151));

    folder.forget(id);

    assertThat(folder.reopening(id).recoveryPoint()).isZero();
  }
}
