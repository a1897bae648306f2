package dev.tidemark.server.dashboard;

import dev.tidemark.server.http.HttpCall;
import dev.tidemark.server.http.HttpReply;
import dev.tidemark.server.http.Parameters;
import java.util.concurrent.CompletableFuture;

/** The dashboard's buttons. Only {@code tidemark dev} provides them. */
public interface DevControls {
  /** The secret of this run, which each action must present. */
  String token();

  /** Starts an action without blocking. */
  CompletableFuture<HttpReply> run(HttpCall call, Parameters parameters);
}
