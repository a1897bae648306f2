package dev.tidemark.sim.load;

import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Sends a member's requests to its group's coordinator, which it finds first if necessary. */
final class CoordinatorLink {
  private static final int FIND_VERSION = 4;
  private static final int NONE = -1;

  private final ClusterClient client;
  private final String group;
  private int coordinator = NONE;

  CoordinatorLink(ClusterClient client, String group) {
    this.client = client;
    this.group = group;
  }

  /** Makes the next call look for the coordinator again. */
  void forget() {
    coordinator = NONE;
  }

  /** Runs {@code action} once a coordinator is known. */
  void whenFound(Runnable action) {
    if (coordinator != NONE) {
      action.run();
      return;
    }
    client.call(
        client.anyNode(),
        ApiKeys.FIND_COORDINATOR,
        FIND_VERSION,
        new FindCoordinatorRequestData().setCoordinatorKeys(List.of(group)),
        response -> {
          if (response instanceof FindCoordinatorResponseData found
              && found.coordinators().get(0).errorCode() == Errors.NONE.code()) {
            coordinator = found.coordinators().get(0).nodeId();
          }
          client.after(
              coordinator == NONE ? 10 * ClusterClient.RETRY_MS : 0, () -> whenFound(action));
        });
  }

  /** {@code then} receives null if there was no response. */
  void call(ApiKeys api, int version, ApiMessage request, Consumer<@Nullable ApiMessage> then) {
    whenFound(() ->
        client.call(
            coordinator,
            api,
            version,
            request,
            response -> {
              coordinator = response == null ? NONE : coordinator;
              then.accept(response);
            }));
  }
}
