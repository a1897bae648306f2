package dev.tidemark.controller;

import dev.tidemark.env.Reply;

/** A reply that names the client who waits for it, so that clients can take turns. */
record ClientReply<T>(String client, Reply<T> reply) implements Reply<T> {
  /** The client of any reply; empty for this node's own requests. */
  static String clientOf(Reply<?> reply) {
    return reply instanceof ClientReply<?> named ? named.client() : "";
  }

  @Override
  public void succeed(T result) {
    reply.succeed(result);
  }

  @Override
  public void fail(Throwable cause) {
    reply.fail(cause);
  }
}
