package dev.tidemark.quorum;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;

/**
 * Holds the requests, responses and events that Raft produces during a poll until the poll ends,
 * because only then is the log synced. Messages are sent in a fixed order, since Raft iterates over
 * sets whose order differs between processes.
 */
final class RaftOutbox {
  private static final Comparator<Message> ORDER = Comparator.comparingLong(Message::order);

  private final List<Message> requests = new ArrayList<>();
  private final List<Message> responses = new ArrayList<>();
  private final List<Runnable> events = new ArrayList<>();

  private record Message(long order, Runnable send) {}

  /** Queues a request. Requests are sent in node id order; each node has at most one. */
  void request(int nodeId, Runnable send) {
    requests.add(new Message(nodeId, send));
  }

  /** Queues a response. Responses are sent in the order in which their requests arrived. */
  void response(long requestNumber, Runnable send) {
    responses.add(new Message(requestNumber, send));
  }

  /** Queues a local event. Events keep their order. */
  void event(Runnable action) {
    events.add(action);
  }

  /**
   * Releases everything, once the log is synced. If an event throws, those after it are lost, and
   * {@code onEventFailure} runs before the exception is passed on.
   */
  void release(Consumer<RuntimeException> onEventFailure) {
    send(requests);
    send(responses);
    List<Runnable> due = List.copyOf(events);
    events.clear();
    try {
      due.forEach(Runnable::run);
    } catch (RuntimeException e) {
      onEventFailure.accept(e);
      throw e;
    } catch (Error e) {
      onEventFailure.accept(new IllegalStateException(e));
      throw e;
    }
  }

  private static void send(List<Message> messages) {
    List<Message> sorted = new ArrayList<>(messages);
    messages.clear();
    sorted.sort(ORDER);
    sorted.forEach(message -> message.send().run());
  }

  /** Discards everything, after the log has failed or closed. */
  void drop() {
    requests.clear();
    responses.clear();
    events.clear();
  }
}
