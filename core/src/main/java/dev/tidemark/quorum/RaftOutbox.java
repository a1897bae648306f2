package dev.tidemark.quorum;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Holds the requests, responses and events that Raft produces during a poll until the poll ends, because only then is the log synced. Messages are sent in a fixed order, since Raft iterates over sets whose order differs between processes. */
final class RaftOutbox {
  private static final Comparator<Message> ORDER = Comparator.comparingLong(Message::order);

  private final List<Message> requests = new ArrayList<>();
  private final List<Message> answers = new ArrayList<>();
  private final List<Runnable> news = new ArrayList<>();

  private record Message(long order, Runnable leave) {}

  /** Queues a request. Requests are sent in node id order; each node has at most one. */
  void request(int nodeId, Runnable leave) {
    requests.add(new Message(nodeId, leave));
  }

  /** Queues a response. Responses are sent in the order in which their requests arrived. */
  void answer(long requestNumber, Runnable leave) {
    answers.add(new Message(requestNumber, leave));
  }

  /** Queues a local event. Events keep their order. */
  void news(Runnable tell) {
    news.add(tell);
  }

  /** Releases everything, once the log is synced. */
  void release() {
    leave(requests);
    leave(answers);
    List<Runnable> told = List.copyOf(news);
    news.clear();
    told.forEach(Runnable::run);
  }

  private static void leave(List<Message> messages) {
    List<Message> sorted = new ArrayList<>(messages);
    messages.clear();
    sorted.sort(ORDER);
    sorted.forEach(message -> message.leave().run());
  }

  /** Discards everything, after the log has failed or closed. */
  void drop() {
    requests.clear();
    answers.clear();
    news.clear();
  }
}
