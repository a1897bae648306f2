package dev.tidemark.cli;

import dev.tidemark.cli.survey.Survey;
import dev.tidemark.partition.LostTailAccess;
import dev.tidemark.protocol.LostTailField.Answer;
import dev.tidemark.protocol.LostTailField.Call;
import dev.tidemark.replica.LostTailEntry;
import dev.tidemark.server.Caller;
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
final class LostTailCalls {
  private static final String CLIENT_ID = "tidemark-cli";

  /** Arbitrary; each connection carries one request. */
  private static final int CORRELATION_ID = 0x7a11;

  private final Caller caller;

  LostTailCalls(Caller caller) {
    this.caller = caller;
  }

  /**
 * One broker's list of lost tails.
 *
 * @param count the total number, which may exceed the entries returned
 * @param unread the lost tails that the broker could not read, with the reasons
 */
  record Listed(List<LostTailEntry> entries, int count, List<String> unread) {}

  /** Returns all registered brokers, including fenced ones, sorted by id. */
  static List<Node> brokers(Admin admin) throws CommandFailure, InterruptedException {
    Collection<Node> nodes =
        AdminCommand.await(
            admin.describeCluster(new DescribeClusterOptions().includeFencedBrokers(true)).nodes());
    return nodes.stream().sorted(Comparator.comparingInt(Node::id)).toList();
  }

  /** Returns the broker that stores this lost tail. */
  static Node broker(Admin admin, LostTailId id) throws CommandFailure, InterruptedException {
    Brokers.requireAll(admin, List.of(id.broker()));
    for (Node node : brokers(admin)) {
      if (node.id() == id.broker() && !node.isFenced()) {
        return node;
      }
    }
    throw CommandFailure.failed("broker " + id.broker() + " has just been fenced; try again");
  }

  /** Lists one broker's lost tails, of one topic or of all for null. */
  Listed list(Node broker, @Nullable String topic) throws CommandFailure {
    String text = ask(broker, Call.READ, topic == null ? "list" : "list " + topic).text();
    List<String> lines = text.lines().toList();
    List<LostTailEntry> entries = new ArrayList<>();
    List<String> unread = new ArrayList<>();
    for (String line : lines.subList(1, lines.size())) {
      if (line.startsWith(LostTailAccess.UNREAD)) {
        unread.add(line.substring(LostTailAccess.UNREAD.length()));
      } else {
        entries.add(LostTailEntry.parse(line));
      }
    }
    return new Listed(entries, Integer.parseInt(lines.get(0)), unread);
  }

  /** Returns the stored batches of a lost tail. */
  ByteBuffer read(Node broker, LostTailId id) throws CommandFailure {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    while (true) {
      ByteBuffer part = ask(broker, Call.READ, "read " + words(id) + " " + all.size()).content();
      if (!part.hasRemaining()) {
        return ByteBuffer.wrap(all.toByteArray());
      }
      all.write(part.array(), part.arrayOffset() + part.position(), part.remaining());
    }
  }

  /** Deletes a lost tail on its broker. */
  void drop(Node broker, LostTailId id) throws CommandFailure {
    Answer unused = ask(broker, Call.CHANGE, "drop " + words(id));
  }

  private static String words(LostTailId id) {
    return id.topic() + " " + id.partition() + " " + id.name();
  }

  private Answer ask(Node broker, Call call, String question) throws CommandFailure {
    Answer answer;
    try {
      ByteBuffer frame = call.frame(question, CLIENT_ID, CORRELATION_ID);
      answer = call.parseResult(caller.send(broker.host(), broker.port(), frame));
    } catch (EOFException e) {
      throw cannotBeAsked(broker, "it closed the connection; see its log", e);
    } catch (SocketTimeoutException e) {
      throw cannotBeAsked(broker, "it did not respond in time; see its log", e);
    } catch (IOException e) {
      throw cannotBeAsked(broker, FailureText.of(e), e);
    }
    if (answer == null) {
      throw CommandFailure.failed(
          "broker " + broker.id() + " does not support lost tails: it runs Apache Kafka or another Tidemark release");
    }
    if (!answer.done()) {
      throw CommandFailure.failed(answer.text());
    }
    return answer;
  }

  private static CommandFailure cannotBeAsked(Node broker, String why, IOException cause) {
    return CommandFailure.failed(
        "broker %d at %s:%d did not complete the lost tail request: %s"
            .formatted(broker.id(), broker.host(), broker.port(), why),
        cause);
  }

  /** Returns the lost tails on all surveyed brokers, by id. Reports failures and incomplete lists to {@code gaps}. */
  Map<String, LostTailEntry> listAll(Survey survey, Consumer<String> gaps) {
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
                if (!listed.unread().isEmpty() || listed.count() > listed.entries().size()) {
                  gaps.accept(
                      "Broker "
                          + id
                          + " listed only some of its lost tails; see 'tidemark lost-tail list'.");
                }
              } catch (CommandFailure e) {
                gaps.accept(FailureText.of(e));
              }
            });
    return tails;
  }
}
