package dev.tidemark.server.survey;

import dev.tidemark.partition.request.LostTailAccess;
import dev.tidemark.protocol.field.LostTailField;
import dev.tidemark.protocol.field.LostTailField.Call;
import dev.tidemark.replica.losttail.LostTailEntry;
import dev.tidemark.server.call.Caller;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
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
  public record Listed(List<LostTailEntry> entries, int count, List<String> unreadable) {}

  /** Lists one broker's lost tails for one topic, or for all topics if {@code topic} is null. */
  public Listed list(Node broker, @Nullable String topic) throws IOException {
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
  public ByteBuffer read(Node broker, LostTailId id) throws IOException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    while (true) {
      ByteBuffer part = readChunk(broker, id, all.size());
      if (!part.hasRemaining()) {
        return ByteBuffer.wrap(all.toByteArray());
      }
      all.write(part.array(), part.arrayOffset() + part.position(), part.remaining());
    }
  }

  /** Returns stored bytes from a position, which can end within a batch; empty at the end. */
  public ByteBuffer readChunk(Node broker, LostTailId id, long position) throws IOException {
    return send(broker, Call.READ, "read " + arguments(id) + " " + position).content();
  }

  /** Deletes a lost tail on its broker. */
  public void drop(Node broker, LostTailId id) throws IOException {
    LostTailField.Result _ = send(broker, Call.CHANGE, "drop " + arguments(id));
  }

  private static String arguments(LostTailId id) {
    return id.topic() + " " + id.partition() + " " + id.name();
  }

  private LostTailField.Result send(Node broker, Call call, String request) throws IOException {
    LostTailField.Result response;
    try {
      ByteBuffer frame = call.frame(request, CLIENT_ID, CORRELATION_ID);
      response = call.parseResult(caller.send(broker.host(), broker.port(), frame));
    } catch (EOFException e) {
      throw requestFailed(broker, "it closed the connection; see its log", e);
    } catch (SocketTimeoutException e) {
      throw requestFailed(broker, "it did not respond in time; see its log", e);
    } catch (IOException e) {
      throw requestFailed(broker, ClusterCalls.reason(e), e);
    }
    if (response == null) {
      throw new IOException(
          "broker "
              + broker.id()
              + " does not support lost tails: it runs Apache Kafka or another Tidemark release");
    }
    if (!response.succeeded()) {
      throw new IOException(response.text(), denialIn(response.text()));
    }
    return response;
  }

  /** These responses have a text instead of an error code. */
  private static @Nullable Exception denialIn(String error) {
    if (!error.startsWith("not authorized")) {
      return null;
    }
    return error.endsWith("on the cluster")
        ? Errors.CLUSTER_AUTHORIZATION_FAILED.exception()
        : new TopicAuthorizationException(Set.of(error.substring(error.lastIndexOf(' ') + 1)));
  }

  private static IOException requestFailed(Node broker, String reason, IOException cause) {
    return new IOException(
        "broker %d at %s:%d did not complete the lost tail request: %s"
            .formatted(broker.id(), broker.host(), broker.port(), reason),
        cause);
  }

  /**
   * Returns the lost tails on all surveyed brokers, by id. Reports failures and incomplete lists to
   * {@code gaps}.
   */
  public Map<String, LostTailEntry> listAll(Survey survey, Consumer<String> gaps) {
    Map<Integer, CompletableFuture<Listed>> pending = new TreeMap<>();
    survey
        .reports()
        .forEach(
            (id, report) -> pending.put(id, ClusterCalls.async(() -> list(report.node(), null))));
    Map<String, LostTailEntry> tails = new TreeMap<>();
    pending.forEach((id, response) -> {
      try {
        Listed listed = response.join();
        listed.entries().forEach(entry -> tails.put(LostTailId.of(id, entry).toString(), entry));
        if (!listed.unreadable().isEmpty() || listed.count() > listed.entries().size()) {
          gaps.accept(
              "Broker %d listed only some of its lost tails; see 'tidemark lost-tail list'."
                  .formatted(id));
        }
      } catch (CompletionException e) {
        gaps.accept(ClusterCalls.reason(e));
      }
    });
    return tails;
  }

  /** Orders users' topics first, then by the offsets known to be lost, and empty logs last. */
  public static Comparator<LostTailEntry> worstFirst() {
    return Comparator.comparing((LostTailEntry tail) -> Topic.isInternal(tail.topic()))
        .thenComparingLong(tail -> tail.startOffset() - tail.endOffset())
        .thenComparing(tail -> tail.endOffset() == 0);
  }
}
