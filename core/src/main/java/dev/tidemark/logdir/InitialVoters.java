package dev.tidemark.logdir;

import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.quorum.QuorumVoter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** The initial voters of the metadata log, as written when a node is formatted (KIP-853). */
public sealed interface InitialVoters {
  /**
   * A standalone node: it is the whole cluster, and no other node connects to its controller.
   *
   * @param properties its server.properties, since formatting writes the first metadata records
   */
  record Standalone(Map<String, String> properties) implements InitialVoters {}

  /** This node is the only initial voter; others may join. */
  record SelfOnly(String listenerName, QuorumAddress address) implements InitialVoters {}

  /** An explicit list, which must be the same on all initial controllers. */
  record Listed(String listenerName, List<QuorumVoter> voters) implements InitialVoters {
    public Listed {
      voters = List.copyOf(voters);
    }

    /** Returns null if the node is not in the list. */
    @Nullable Uuid directoryId(int nodeId) {
      return voters.stream()
          .filter(voter -> voter.nodeId() == nodeId)
          .map(QuorumVoter::directoryId)
          .findFirst()
          .orElse(null);
    }
  }

  /**
   * The node learns the voters from the quorum: it is a broker, or a controller that joins later.
   */
  record Unknown() implements InitialVoters {}

  /**
   * Parses Kafka's list format: {@code ID@HOST:PORT:DIRECTORY_ID}, separated by commas. Throws
   * {@link IllegalArgumentException} with a one-line message if it is invalid.
   */
  static Listed parse(String listenerName, String text) {
    List<QuorumVoter> voters = new ArrayList<>();
    for (String element : text.split(",", -1)) {
      QuorumVoter voter = parseOne(element.trim());
      if (voters.stream().anyMatch(other -> conflicts(other, voter))) {
        throw new IllegalArgumentException(
            "'" + element.trim() + "' has the same node id or directory id as another controller");
      }
      voters.add(voter);
    }
    return new Listed(listenerName, voters);
  }

  private static boolean conflicts(QuorumVoter one, QuorumVoter other) {
    return one.nodeId() == other.nodeId() || one.directoryId().equals(other.directoryId());
  }

  private static QuorumVoter parseOne(String text) {
    int at = text.indexOf('@');
    int directory = text.lastIndexOf(':');
    int port = directory < 0 ? -1 : text.lastIndexOf(':', directory - 1);
    try {
      String host = text.substring(at + 1, port);
      if (host.startsWith("[") && host.endsWith("]")) {
        host = host.substring(1, host.length() - 1);
      }
      int nodeId = Integer.parseInt(text.substring(0, at));
      int portNumber = Integer.parseInt(text.substring(port + 1, directory));
      Uuid directoryId = Uuid.fromString(text.substring(directory + 1));
      if (nodeId < 0 || host.isEmpty() || portNumber < 1 || portNumber > 65_535) {
        throw new IllegalArgumentException(text);
      }
      return new QuorumVoter(nodeId, directoryId, new QuorumAddress(host, portNumber));
    } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
      throw new IllegalArgumentException(
          "'%s' is not a valid controller; expected ID@HOST:PORT:DIRECTORY_ID, with a directory id from 'tidemark random-uuid'"
              .formatted(text),
          e);
    }
  }
}
