package dev.tidemark.cli.dev;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.node.RandomUuidCommand;
import dev.tidemark.logdir.InitialVoters;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.quorum.QuorumVoter;
import dev.tidemark.server.fs.FileOperationException;
import dev.tidemark.server.node.FormatOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The controller voters of a development cluster, which are its first brokers. A single voter gets
 * a new port on each start. Several voters find each other by the addresses in the metadata log, so
 * their ports are chosen once and stored in a file.
 */
public final class DevVoters {
  static final String LISTENER = "CONTROLLER";
  private static final String FILE = "initial.controllers";

  private final List<QuorumVoter> voters;

  private DevVoters(List<QuorumVoter> voters) {
    this.voters = List.copyOf(voters);
  }

  /** Returns a single voter on any free port. */
  public static DevVoters single() throws IOException {
    return new DevVoters(allocate(1));
  }

  /**
   * Loads the voters of an existing cluster, or creates those of a new one.
   *
   * @param requested the value of {@code --voters}; null if not given
   * @throws CommandException if the existing cluster has a different number of voters
   */
  static DevVoters of(Path dir, boolean isNew, @Nullable Integer requested)
      throws IOException, CommandException {
    Path file = dir.resolve(FILE);
    List<QuorumVoter> stored = Files.exists(file) ? read(file) : List.of();
    int before = isNew && requested != null ? requested : Math.max(1, stored.size());
    if (requested != null && requested != before) {
      throw CommandException.failed(
          "%s holds a cluster with %d voters, which cannot be changed; remove --voters %d, or choose another directory with --data-dir"
              .formatted(dir, before, requested));
    }
    if (isNew && before > 1) {
      stored = allocate(before);
      write(file, stored);
    }
    return stored.isEmpty() ? single() : new DevVoters(stored);
  }

  private static List<QuorumVoter> read(Path file) throws IOException, CommandException {
    try {
      return InitialVoters.parse(LISTENER, Files.readString(file).strip()).voters();
    } catch (IllegalArgumentException e) {
      throw CommandException.failed(file + " is damaged: " + e.getMessage());
    }
  }

  private static void write(Path file, List<QuorumVoter> voters) throws IOException {
    try {
      Files.createDirectories(file.toAbsolutePath().getParent());
      Files.writeString(file, text(voters) + System.lineSeparator());
    } catch (IOException e) {
      throw FileOperationException.of("write to", file, e);
    }
  }

  private static String text(List<QuorumVoter> voters) {
    return voters.stream()
        .map(voter -> voter.nodeId() + "@" + address(voter) + ":" + voter.directoryId())
        .collect(Collectors.joining(","));
  }

  private static String address(QuorumVoter voter) {
    QuorumAddress address = requireNonNull(voter.address());
    return address.host() + ":" + address.port();
  }

  /**
   * Chooses a free port for each voter. Keeps all sockets open until the last port is chosen, so
   * that the ports are distinct.
   */
  private static List<QuorumVoter> allocate(int count) throws IOException {
    List<QuorumVoter> voters = new ArrayList<>();
    List<ServerSocket> sockets = new ArrayList<>();
    try {
      for (int id = 1; id <= count; id++) {
        ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        sockets.add(socket);
        QuorumAddress address = new QuorumAddress(DevRun.HOST, socket.getLocalPort());
        voters.add(new QuorumVoter(id, Uuid.fromString(RandomUuidCommand.next()), address));
      }
      return voters;
    } finally {
      for (ServerSocket socket : sockets) {
        socket.close();
      }
    }
  }

  int count() {
    return voters.size();
  }

  /** Returns the value of {@code controller.quorum.bootstrap.servers}. */
  String bootstrapServers() {
    return voters.stream().map(DevVoters::address).collect(Collectors.joining(","));
  }

  /** Returns the address of this broker's controller listener, or null if it is not a voter. */
  @Nullable String addressOf(int brokerId) {
    return brokerId <= voters.size() ? address(voters.get(brokerId - 1)) : null;
  }

  /** Returns the options for formatting this broker's log directory. */
  FormatOptions format(String clusterId, int brokerId) {
    return voters.size() > 1 && addressOf(brokerId) != null
        ? new FormatOptions(clusterId, FormatOptions.Voters.LISTED, text(voters))
        : new FormatOptions(clusterId, FormatOptions.Voters.DEFAULT, "");
  }
}
