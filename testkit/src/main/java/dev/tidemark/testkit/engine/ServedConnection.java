package dev.tidemark.testkit.engine;

import dev.tidemark.env.Connection;
import dev.tidemark.env.InboundFrame;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.testkit.spi.LinkState;
import dev.tidemark.testkit.spi.RequestFault;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.regex.Pattern;

/** An accepted connection. It forwards requests and responses in order, and applies faults to those of clients. Requests of other nodes and of the testkit are only counted. */
final class ServedConnection extends PassedConnection {
  private static final Pattern INTERNAL = Pattern.compile("(broker|raft)-\\d+(-.*)?");

  private final ServedRequests served;
  private final Lane there;
  private final Lane back;
  private final Queue<Exchange> exchanges = new ArrayDeque<>();
  private NamedPartitions fetched = NamedPartitions.NONE;
  private boolean isKnown;
  private boolean isClient;
  private boolean ending;

  ServedConnection(Connection connection, ServedRequests served) {
    super(connection);
    this.served = served;
    this.there = new Lane(served.shard());
    this.back = new Lane(served.shard());
  }

  /** Applies the current state of the client link. */
  void adapt() {
    if (isClient) {
      LinkState state = served.clientLinks();
      if (state.refuses()) {
        close();
        return;
      }
      there.set(state, false);
      back.set(state, false);
    }
  }

  // ---- requests

  @Override
  public void onFrame(Connection from, InboundFrame frame) {
    Exchange exchange = Exchange.begin(frame, served);
    if (!isKnown) { // the first request's client id identifies the peer
      isKnown = true;
      isClient =
          !INTERNAL.matcher(exchange.clientId()).matches()
              && !exchange.clientId().equals(ClusterCalls.CLIENT_ID);
      adapt();
    }
    if (isClient && served.clientLinks().refuses()) {
      frame.release();
    } else {
      there.pass(frame.buffer().remaining(), () -> serve(exchange, frame), frame::release);
    }
  }

  private void serve(Exchange exchange, InboundFrame frame) {
    served.countRequest(exchange.api(), exchange.clientId());
    if (isClient) {
      fetched = exchange.read(frame, fetched);
      exchange.meet();
    }
    if (exchange.hasAnswer()) {
      exchanges.add(exchange);
    }
    if (exchange.isRefused()) {
      frame.release();
      answer();
    } else {
      deliver(frame);
    }
  }

  // ---- responses

  @Override
  public void send(OutboundFrame frame) {
    int id = Exchange.idOf(frame);
    for (Exchange exchange : List.copyOf(exchanges)) {
      if (exchange.id() == id) {
        exchange.answer(frame);
        answer();
        return;
      }
      if (!exchange.isAnswered()) {
        exchanges.remove(exchange); // responses are in order, so this request gets none: acks=0
      }
    }
    back.pass(frame.length(), () -> connection.send(frame), frame::release);
  }

  /** Sends the responses that are ready, oldest first. */
  void answer() {
    while (!exchanges.isEmpty() && exchanges.element().isAnswered()) {
      Exchange oldest = exchanges.element();
      RequestFault fault = oldest.fault();
      if (isClient && oldest.isHeldBy(served.faults())) {
        return;
      }
      if (fault != null && fault.kind() == RequestFault.Kind.DELAY && !oldest.isDue()) {
        oldest.awaitDue(served.shard().timers(), fault.delayMs(), this::answer);
        return;
      }
      exchanges.remove();
      oldest.happened();
      OutboundFrame frame = oldest.frame();
      if (fault != null && fault.kind() == RequestFault.Kind.DROP) {
        frame.release();
        close();
        return;
      }
      served.countAnswer(oldest.api(), oldest.clientId());
      back.pass(frame.length(), () -> leave(oldest), frame::release);
    }
    endIfDone();
  }

  private void leave(Exchange exchange) {
    SentRecords sent = exchange.sent();
    if (sent != null) {
      served.record(sent, exchange.frame());
    }
    connection.send(exchange.frame());
  }

  @Override
  public void closeAfterSending() {
    ending = true;
    exchanges.removeIf(exchange -> !exchange.isAnswered());
    endIfDone();
  }

  private void endIfDone() {
    if (ending && exchanges.isEmpty()) {
      back.pass(0, connection::closeAfterSending, () -> {});
    }
  }

  @Override
  public void onClosed(Connection from) {
    served.ended(this);
    there.drop();
    back.drop();
    exchanges.stream().filter(Exchange::isAnswered).forEach(one -> one.frame().release());
    exchanges.clear();
    super.onClosed(from);
  }
}
