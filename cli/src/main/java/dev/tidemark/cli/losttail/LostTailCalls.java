package dev.tidemark.cli.losttail;

import dev.tidemark.cli.cluster.Brokers;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.survey.Survey;
import dev.tidemark.partition.LostTailAccess;
import dev.tidemark.protocol.LostTailField;
import dev.tidemark.protocol.LostTailField.Call;
import dev.tidemark.replica.LostTailEntry;
import dev.tidemark.server.call.Caller;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.common.Node;
import org.jspecify.annotations.Nullable;

/** Sends the lost tail requests, which Kafka's admin client does not support. */
public final class LostTailCalls {
  private static final String CLIENT_ID = "tidemark-cli";

  /** Arbitrary; each connection carries one request. */
  private static final int CORRELATION_ID = 0x7a11;

  private final Caller caller;

  public LostTailCalls(Caller caller) {
    this.caller = caller;
  }

  /**
   * One broker's list of lost tails.
   *
   * @param count the total number, which may exceed the entries returned
   * @param unreadable the lost tails that the broker could not read, with the reasons
   */
  record Listed(List<LostTailEntry> entries, int count, List<String> unreadable) {}

  /** Returns all registered brokers, including fenced ones, sorted by id. */
  static List<Node> brokers(Admin admin) throws CommandException, InterruptedException {
    Collection<Node> nodes =
        AdminCommand.await(
            admin.describeCluster(new DescribeClusterOptions().includeFencedBrokers(true)).nodes());
    return nodes.stream().sorted(Comparator.comparingInt(Node::id)).toList();
  }

  /** Returns the broker that stores this lost tail. */
  static Node broker(Admin admin, LostTailId id) throws CommandException, InterruptedException {
    Brokers.requireAll(admin, List.of(id.broker()));
    for (Node node : brokers(admin)) {
      if (node.id() == id.broker() && !node.isFenced()) {
        return node;
      }
    }
    throw CommandException.failed("broker " + id.broker() + " has just been fenced; try again");
  }

  /** Lists one broker's lost tails for one topic, or for all topics if {@code topic} is null. */
  Listed list(Node broker, @Nullable String topic) throws CommandException {
    String text = send(broker, Call.READ, topic == null ? "list" : "list " + topic).text();
    List<String> lines = text.lines().toList();
    List<LostTailEntry> entries = new ArrayList<>();
    List<String> unreadable = new ArrayList<>();
    for (String line : lines.subList(1, lines.size())) {
      if (line.startsWith(LostTailAccess.UNREAD)) {
        unreadable.add(line.substring(LostTailAccess.UNREAD.length()));
      } else {
        entries.add(LostTailEntry.parse(line));
      }
    }
    return new Listed(entries, Integer.parseInt(lines.get(0)), unreadable);
  }

  /** Returns the stored batches of a lost tail. */
  ByteBuffer read(Node broker, LostTailId id) throws CommandException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    while (true) {
      ByteBuffer part =
          send(broker, Call.READ, "read " + arguments(id) + " " + all.size()).content();
      if (!part.hasRemaining()) {
        return ByteBuffer.wrap(all.toByteArray());
      }
      all.write(part.array(), part.arrayOffset() + part.position(), part.remaining());
    }
  }

  /** Deletes a lost tail on its broker. */
  void drop(Node broker, LostTailId id) throws CommandException {
    LostTailField.Result unused = send(broker, Call.CHANGE, "drop " + arguments(id));
  }

  private static String arguments(LostTailId id) {
    return id.topic() + " " + id.partition() + " " + id.name();
  }

  private LostTailField.Result send(Node broker, Call call, String request)
      throws CommandException {
    LostTailField.Result response;
    try {
      ByteBuffer frame = call.frame(request, CLIENT_ID, CORRELATION_ID);
      response = call.parseResult(caller.send(broker.host(), broker.port(), frame));
    } catch (EOFException e) {
      throw requestFailed(broker, "it closed the connection; see its log", e);
    } catch (SocketTimeoutException e) {
      throw requestFailed(broker, "it did not respond in time; see its log", e);
    } catch (IOException e) {
      throw requestFailed(broker, FailureText.of(e), e);
    }
    if (response == null) {
      throw CommandException.failed(
          "broker "
              + broker.id()
              + " does not support lost tails: it runs Apache Kafka or another Tidemark release");
    }
    if (!response.succeeded()) {
      throw CommandException.failed(response.text());
    }
    return response;
  }

  private static CommandException requestFailed(Node broker, String reason, IOException cause) {
    return CommandException.failed(
        "broker %d at %s:%d did not complete the lost tail request: %s"
            .formatted(broker.id(), broker.host(), broker.port(), reason),
        cause);
  }

  /**
   * Returns the lost tails on all surveyed brokers, by id. Reports failures and incomplete lists to
   * {@code gaps}.
   */
  public Map<String, LostTailEntry> listAll(Survey survey, Consumer<String> gaps) {
    Map<String, LostTailEntry> tails = new TreeMap<>();
    survey
        .reports()
        .forEach(
            (id, report) -> {
              try {
                Listed listed = list(report.node(), null);
                listed
                    .entries()
                    .forEach(entry -> tails.put(LostTailId.of(id, entry).toString(), entry));
                if (!listed.unreadable().isEmpty() || listed.count() > listed.entries().size()) {
                  gaps.accept(
                      "Broker "
                          + id
                          + " listed only some of its lost tails; see 'tidemark lost-tail list'.");
                }
              } catch (CommandException e) {
                gaps.accept(FailureText.of(e));
              }
            });
    return tails;
  }
}
