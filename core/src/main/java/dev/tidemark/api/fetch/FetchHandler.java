package dev.tidemark.api.fetch;

import dev.tidemark.acl.Permissions;
import dev.tidemark.api.CurrentLeaders;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.partition.request.ConsumerFetch;
import dev.tidemark.partition.request.FetchReader;
import dev.tidemark.partition.request.FetchResult;
import dev.tidemark.partition.request.PartitionFetch;
import dev.tidemark.partition.request.PartitionRouter;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchMetadata;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.jspecify.annotations.Nullable;

/**
 * Fetch: reads committed records, and waits for more if the request allows it (KIP-227, KIP-320).
 */
public final class FetchHandler implements RequestHandler {
  /** The first version in which a follower sends its broker epoch. */
  private static final short FIRST_VERSION_WITH_EPOCH = 15;

  private final PartitionRouter router;
  private final FetchSessions sessions;
  private final int maxBytes;
  private final BiPredicate<Integer, String> servesFollowersOn;
  private final CurrentLeaders leaders;
  private final FetchSizeLimit limit;
  private final Function<Request, @Nullable Permissions> permissions;
  private final BooleanSupplier holdsLease; // shared by all requests

  /**
   * Creates the handler.
   *
   * @param maxBytes {@code fetch.max.bytes}, which only a response's first batch may exceed
   * @param servesFollowersOn whether a broker may fetch as a follower on a listener
   * @param leaders adds the current leaders for clients that use the wrong broker
   * @param permissions returns null without an authorizer
   */
  public FetchHandler(
      PartitionRouter router,
      FetchSessions sessions,
      int maxBytes,
      BiPredicate<Integer, String> servesFollowersOn,
      CurrentLeaders leaders,
      Function<Request, @Nullable Permissions> permissions) {
    this.permissions = permissions;
    this.router = router;
    this.maxBytes = maxBytes;
    this.servesFollowersOn = servesFollowersOn;
    this.leaders = leaders;
    this.limit = new FetchSizeLimit(leaders::partitionCount);
    this.holdsLease = router::holdsLease;
    this.sessions = sessions;
  }

  @Override
  public void handle(Request request) {
    FetchRequestData data = request.data(FetchRequestData.class);
    if (isFromFollower(request, data)) {
      String connectionId = request.client().connectionId();
      request.whenConnectionEnds(() -> router.endFollowerSession(connectionId));
      router.fetchForFollower(connectionId, data, request::respond, request::onHandlerFailure);
      return;
    }
    limit.check(data);
    FetchSessions.Lookup lookup = sessions.lookUp(data, request.version());
    FetchSession session = lookup.session();
    if (session == null) {
      rejectSession(request, lookup.error());
      return;
    }
    List<FetchedPartition> requested = session.inOrder();
    if (!limit.admits(requested.size())) {
      sessions.drop(
          session.id()); // the session has outgrown the limit, so the next full fetch is rejected
      rejectSession(request, Errors.FETCH_SESSION_ID_NOT_FOUND);
      return;
    }
    if (FetchRequest.isValidBrokerId(FetchRequest.replicaId(data))) {
      rejectFollower(request, session, requested);
      return;
    }
    DeniedPartitions.among(
        requested,
        request,
        permissions.apply(request),
        denied -> serve(request, session, requested, denied, lookup.incremental()));
  }

  private void serve(
      Request request,
      FetchSession session,
      List<FetchedPartition> requested,
      DeniedPartitions denied,
      boolean incremental) {
    Consumer<FetchResult> respond =
        result -> {
          request.whenAbandoned(null); // the response releases the records from here on
          if (result.needsLease()) {
            request.sendOnlyIf(holdsLease);
          }
          request.runOrDefer(
              requested.size(),
              () -> {
                FetchResponseData response =
                    session.respond(requested, denied.addTo(result), incremental);
                leaders.addTo(request, response);
                request.runOrDefer(requested.size(), () -> request.respond(response));
              });
        };
    if (denied.areAllDenied()) {
      respond.accept(new FetchResult(List.of(), false));
    } else {
      request.runOrDefer(requested.size(), () -> read(request, denied.others(), respond));
    }
  }

  private void read(Request request, List<FetchedPartition> requested, Consumer<FetchResult> done) {
    if (!request.isAbandoned()) {
      ConsumerFetch fetch =
          toFetch(request.data(FetchRequestData.class), request.header(), requested);
      request.whenAbandoned(router.fetch(fetch, done, request::onHandlerFailure));
    }
  }

  private static void rejectSession(Request request, Errors error) {
    request.respond(
        new FetchResponseData()
            .setErrorCode(error.code())
            .setSessionId(FetchMetadata.INVALID_SESSION_ID));
  }

  private boolean isFromFollower(Request request, FetchRequestData data) {
    return data.replicaState().replicaId() >= 0
        && request.version() >= FIRST_VERSION_WITH_EPOCH
        && servesFollowersOn.test(
            data.replicaState().replicaId(), request.client().listenerName().value());
  }

  private ConsumerFetch toFetch(
      FetchRequestData data, RequestHeader header, List<FetchedPartition> requested) {
    List<PartitionFetch> positions = new ArrayList<>(requested.size());
    for (FetchedPartition partition : requested) {
      positions.add(partition.position());
    }
    return new ConsumerFetch(
        FetchReader.of(data, header.apiVersion(), header.clientId()),
        positions,
        data.minBytes(),
        Math.min(data.maxBytes(), maxBytes),
        data.maxWaitMs());
  }

  /**
   * Rejects a fetch that has a replica id, but whose version or listener does not allow a replica
   * fetch.
   */
  private static void rejectFollower(
      Request request, FetchSession session, List<FetchedPartition> requested) {
    FetchResponseData response = new FetchResponseData().setSessionId(session.id());
    FetchResponseTopics topics = new FetchResponseTopics(response);
    for (FetchedPartition one : requested) {
      topics.add(
          one.key(),
          FetchResponse.partitionResponse(one.key().partition(), Errors.NOT_LEADER_OR_FOLLOWER)
              .setAbortedTransactions(null));
    }
    request.respond(response);
  }
}
