package dev.tidemark.server.records;

import dev.tidemark.freshness.RecordResult;
import dev.tidemark.freshness.RecordResult.Served;
import dev.tidemark.node.Broker;
import dev.tidemark.quota.QuotaType;
import dev.tidemark.server.http.HttpCall;
import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.http.LocalBroker;
import dev.tidemark.server.http.RouteRule;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.common.acl.AclOperation;
import org.jspecify.annotations.Nullable;

/**
 * Reads until a page has records or the wait ends. It waits in steps, each of which checks the
 * caller's connection, permission and quotas again. One step runs at a time, from the event loop
 * over the data shard and back.
 */
final class RecordPoll {
  private static final int MAX_STEP_MS = 1_000;

  private final LocalBroker local;
  private final Executor worker;
  private final RecordSchemas schemas;
  private final HttpCall call;
  private final Deadline deadline;
  private final CompletableFuture<RecordPage> result = new CompletableFuture<>();

  /** The outcome of a step: exactly one component is set. */
  private record Step(@Nullable Served served, CallerQuotas.@Nullable Debt debt) {}

  RecordPoll(LocalBroker local, Executor worker, RecordSchemas schemas, HttpCall call, int waitMs) {
    this.local = local;
    this.worker = worker;
    this.schemas = schemas;
    this.call = call;
    this.deadline = Deadline.afterMs(waitMs);
  }

  /**
   * The first step does not wait, so that it reports an invalid offset at once and resolves {@code
   * latest}.
   */
  CompletableFuture<RecordPage> start(ReadRequest request) {
    step(request, 0);
    return result;
  }

  /** Continues after an earlier page. */
  CompletableFuture<RecordPage> resume(ReadRequest request) {
    step(request, stepMs());
    return result;
  }

  private int stepMs() {
    return call.isAbandoned() ? 0 : Math.min(MAX_STEP_MS, deadline.remainingMs());
  }

  private void step(ReadRequest request, int waitMs) {
    var _ =
        local
            .<Step>call(
                request.read().timeoutMs() + waitMs + RecordRoutes.GRACE_MS,
                (broker, done) -> read(broker, request, waitMs, done))
            .thenComposeAsync(step -> onStep(request, step), call.loop())
            .exceptionally(failure -> {
              result.completeExceptionally(failure);
              return null;
            });
  }

  private void read(Broker broker, ReadRequest request, int waitMs, CompletableFuture<Step> done) {
    String topic = request.read().topic();
    RouteRule.requireAgain(call.permissionsAt(broker), AclOperation.READ, topic);
    CallerQuotas quotas = new CallerQuotas(broker, call, QuotaType.FETCH);
    CallerQuotas.Debt debt = quotas.debt();
    if (debt != null) {
      done.complete(new Step(null, debt));
      return;
    }
    Consumer<RecordResult> onResult =
        outcome -> {
          if (outcome instanceof Served served) {
            onServed(broker, topic, served, quotas, done);
          } else {
            done.completeExceptionally(RecordErrors.of(outcome, call, broker, local.config()));
          }
        };
    quotas.timed(
        () -> broker.records().read(request.limitedTo(quotas.maxFetchBytes(), waitMs), onResult));
  }

  private void onServed(
      Broker broker,
      String topic,
      Served served,
      CallerQuotas quotas,
      CompletableFuture<Step> done) {
    try {
      RouteRule.requireAgain(call.permissionsAt(broker), AclOperation.READ, topic);
      call.reserve(served.batches().remaining());
      quotas.charge(QuotaType.FETCH, served.batches().remaining());
      done.complete(new Step(served, null));
    } catch (HttpException e) {
      done.completeExceptionally(e);
    }
  }

  private CompletableFuture<Void> onStep(ReadRequest request, Step step) {
    Served served = step.served();
    if (served == null) {
      CallerQuotas.Debt debt = Objects.requireNonNull(step.debt());
      int delayMs = Math.min(debt.throttleMs(), stepMs());
      if (delayMs == 0) {
        throw debt.error();
      }
      var _ = call.loop().schedule(() -> step(request, 0), delayMs, TimeUnit.MILLISECONDS);
      return CompletableFuture.completedFuture(null);
    }
    boolean decodes = request.encoding() == ReadRequest.Encoding.SCHEMA;
    return CompletableFuture.supplyAsync(
            () ->
                RecordPage.of(
                    request,
                    served,
                    local.config().nodeId(),
                    decodes ? schemas.decoding(call) : null),
            decodes ? schemas.worker() : RecordsJson.isCheap(served) ? Runnable::run : worker)
        .thenAccept(this::onPage);
  }

  private void onPage(RecordPage page) {
    int waitMs = stepMs();
    if (page.isEmpty() && waitMs > 0) {
      call.releaseResponse();
      step(page.next(), waitMs);
    } else {
      result.complete(page);
    }
  }
}
