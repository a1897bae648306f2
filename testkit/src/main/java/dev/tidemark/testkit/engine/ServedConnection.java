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

/**
 * An accepted connection. It forwards requests and responses in order, and applies faults to those
 * of clients. Requests of other nodes and of the testkit are only counted.
 */
final class ServedConnection extends ForwardingConnection {
  private static final Pattern INTERNAL =
      Pattern.compile("(broker|raft)-\\d+(-.*)?|tidemark-schemas.*");

  private final ServedRequests served;
  private final Lane inbound;
  private final Lane outbound;
  private final Queue<Exchange> exchanges = new ArrayDeque<>();
  private NamedPartitions fetched = NamedPartitions.NONE;
  private boolean isIdentified;
  private boolean isClient;
  private boolean closing;

  ServedConnection(Connection connection, ServedRequests served) {
    super(connection);
    this.served = served;
    this.inbound = new Lane(served.shard());
    this.outbound = new Lane(served.shard());
  }

  /** Applies the current state of the client link. */
  void applyState() {
    if (isClient) {
      LinkState state = served.clientLinks();
      if (state.refuses()) {
        close();
        return;
      }
      inbound.set(state, false);
      outbound.set(state, false);
    }
  }

  // ---- requests

  @Override
  public void onFrame(Connection from, InboundFrame frame) {
    Exchange exchange = Exchange.parseHeader(frame, served);
    if (!isIdentified) { // the first request's client id identifies the peer
      isIdentified = true;
      isClient =
          !INTERNAL.matcher(exchange.clientId()).matches()
              && !exchange.clientId().equals(NodeCalls.CLIENT_ID);
      applyState();
    }
    if (isClient && served.clientLinks().refuses()) {
      frame.release();
    } else {
      inbound.pass(frame.buffer().remaining(), () -> serve(exchange, frame), frame::release);
    }
  }

  private void serve(Exchange exchange, InboundFrame frame) {
    served.countRequest(exchange.api(), exchange.clientId());
    if (isClient) {
      fetched = exchange.read(frame, fetched);
      exchange.matchFault();
    }
    if (exchange.expectsResponse()) {
      exchanges.add(exchange);
    }
    if (exchange.isRejected()) {
      frame.release();
      sendResponses();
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
        exchange.setResponse(frame);
        sendResponses();
        return;
      }
      if (!exchange.hasResponse()) {
        // Responses come in order, so this request (acks=0) will get none.
        exchanges.remove(exchange);
      }
    }
    outbound.pass(frame.length(), () -> connection.send(frame), frame::release);
  }

  /** Sends the responses that are ready, oldest first. */
  void sendResponses() {
    while (!exchanges.isEmpty() && exchanges.element().hasResponse()) {
      Exchange oldest = exchanges.element();
      RequestFault fault = oldest.fault();
      if (isClient && oldest.isHeldBy(served.faults())) {
        return;
      }
      if (fault != null && fault.kind() == RequestFault.Kind.DELAY && !oldest.isDue()) {
        oldest.awaitDue(served.shard().timers(), fault.delayMs(), this::sendResponses);
        return;
      }
      exchanges.remove();
      oldest.countFault();
      OutboundFrame frame = oldest.frame();
      if (fault != null && fault.kind() == RequestFault.Kind.DROP) {
        frame.release();
        close();
        return;
      }
      served.countResponse(oldest.api(), oldest.clientId());
      outbound.pass(frame.length(), () -> transmit(oldest), frame::release);
    }
    closeIfDrained();
  }

  private void transmit(Exchange exchange) {
    SentRecords sent = exchange.sent();
    if (sent != null) {
      served.record(sent, exchange.frame());
    }
    connection.send(exchange.frame());
  }

  @Override
  public void closeAfterSending() {
    closing = true;
    exchanges.removeIf(exchange -> !exchange.hasResponse());
    closeIfDrained();
  }

  private void closeIfDrained() {
    if (closing && exchanges.isEmpty()) {
      outbound.pass(0, connection::closeAfterSending, () -> {});
    }
  }

  @Override
  public void onClosed(Connection from) {
    served.onClosed(this);
    inbound.drop();
    outbound.drop();
    exchanges.stream().filter(Exchange::hasResponse).forEach(one -> one.frame().release());
    exchanges.clear();
    super.onClosed(from);
  }
}
