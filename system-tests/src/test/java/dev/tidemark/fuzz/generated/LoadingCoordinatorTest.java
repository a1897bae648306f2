package dev.tidemark.fuzz.generated;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.logging.Logger;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** A request that the client only has to retry is not logged as an error. */
class LoadingCoordinatorTest {
  @Test
  void deleteGroupsWhileTheOffsetsAreLoading() throws IOException {
    VirtualNode node = new VirtualNode(new VirtualNode.Setup(false, 1, false));
    Administrator administrator = new Administrator(node);
    administrator.setUp(false);
    administrator.createGroupsAndTransactionalIds(1);
    node.disk().faults().cacheMissPercent(100);
    node.holdDataWork("read ");
    node.killAndStart();
    LogWatch log = new LogWatch();
    var deletion = new DeleteGroupsRequestData().setGroupsNames(List.of("g0"));

    Logger.getLogger("").addHandler(log);
    try {
      assertThat(administrator.call(deletion).errorCounts())
          .containsOnlyKeys(Errors.COORDINATOR_LOAD_IN_PROGRESS);
    } finally {
      Logger.getLogger("").removeHandler(log);
    }
    log.check();
  }
}
