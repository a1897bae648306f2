package dev.tidemark.quorum;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import dev.tidemark.env.Clock;
import dev.tidemark.protocol.field.PrivateField;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.protocol.Message;

/**
 * The new addresses that moved voters have reported to this node. They are only places to look: the
 * {@link VoterLocator} asks each who it is.
 */
final class ReportedAddresses {
  /**
   * A voter repeats its report at each election attempt, so an older one is of a past container.
   */
  static final long EXPIRY_MS = 60_000;

  static final int MAX_ADDRESSES = 32;

  private static final Pattern ADDRESS = Pattern.compile("\\[?([\\w.:%-]{1,255})]?:(\\d{1,5})");
  private static final int MAX_PORT = 65_535;

  private final Clock clock;

  /** The oldest first. */
  private final Map<QuorumAddress, Long> reportedAtMs = new LinkedHashMap<>();

  ReportedAddresses(Clock clock) {
    this.clock = clock;
  }

  /** Adds nothing for an empty list, so that the messages of a settled quorum stay as they were. */
  static void put(Message message, List<QuorumAddress> addresses) {
    if (!addresses.isEmpty()) {
      String lines = addresses.stream().map(QuorumAddress::text).collect(joining("\n"));
      PrivateField.MOVED_VOTERS.put(message, lines.getBytes(UTF_8));
    }
  }

  /** Skips a line that is no address to connect to. */
  static List<QuorumAddress> in(Message message) {
    List<QuorumAddress> addresses = new ArrayList<>();
    String lines = UTF_8.decode(PrivateField.MOVED_VOTERS.entriesIn(message)).toString();
    for (String line : lines.lines().limit(MAX_ADDRESSES).toList()) {
      Matcher address = ADDRESS.matcher(line);
      int port = address.matches() ? Integer.parseInt(address.group(2)) : 0;
      if (port > 0 && port <= MAX_PORT) {
        addresses.add(new QuorumAddress(address.group(1), port));
      }
    }
    return addresses;
  }

  void add(QuorumAddress address) {
    reportedAtMs.remove(address);
    reportedAtMs.put(address, clock.monotonicMs());
    if (reportedAtMs.size() > MAX_ADDRESSES) {
      reportedAtMs.remove(reportedAtMs.keySet().iterator().next());
    }
  }

  List<QuorumAddress> recent() {
    long nowMs = clock.monotonicMs();
    reportedAtMs.values().removeIf(atMs -> nowMs - atMs > EXPIRY_MS);
    return List.copyOf(reportedAtMs.keySet());
  }
}
