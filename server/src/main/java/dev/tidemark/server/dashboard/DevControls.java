package dev.tidemark.server.dashboard;

import dev.tidemark.server.http.HttpCall;
import dev.tidemark.server.http.HttpReply;
import dev.tidemark.server.http.Parameters;
import java.util.concurrent.CompletableFuture;

/** The dashboard's buttons. Only {@code tidemark dev} provides them. */
public interface DevControls {
  /** The secret token of this run of {@code tidemark dev}. Every action request must include it. */
  String token();

  /** Starts an action without blocking. */
  CompletableFuture<HttpReply> run(HttpCall call, Parameters parameters);
}
