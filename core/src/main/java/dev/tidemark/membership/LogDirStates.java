package dev.tidemark.membership;

import dev.tidemark.protocol.field.PrivateField;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;

/** The ids of a broker's log directories, by whether they work. */
public record LogDirStates(List<Uuid> online, List<Uuid> offline) {
  static final LogDirStates UNREPORTED = new LogDirStates(List.of(), List.of());

  /**
   * The controller drops a failed directory from the registration, and needs the online ones to
   * notice a recovery. It never drops the last directory, so a single one is left out.
   */
  BrokerHeartbeatRequestData addTo(BrokerHeartbeatRequestData request) {
    if (online.size() + offline.size() > 1) {
      PrivateField.ONLINE_LOG_DIRS.putUuids(request, online);
    }
    return request.setOfflineLogDirs(offline);
  }
}
