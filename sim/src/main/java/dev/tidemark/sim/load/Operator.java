package dev.tidemark.sim.load;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.Invariant;
import dev.tidemark.sim.check.Violations;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractResponse;
import org.jspecify.annotations.Nullable;

/**
 * Sends valid and invalid admin requests to random brokers, in drawn versions. The invariants must
 * hold no matter what the requests change, and no request may get an internal error.
 */
public final class Operator {
  private static final int MAX_PAUSE_MS = 400;

  private final ClusterClient client;
  private final Violations violations;
  private final List<Supplier<ApiMessage>> requests = new ArrayList<>();
  private final LostTailRequests lostTails;
  private boolean isStopped;

  /**
   * Starts sending.
   *
   * @param topics other clients' topics, which the operator describes and runs preferred leader
   *     elections on
   * @param lossyTopics the topics that allow unclean elections
   * @param drawnTopics the topics whose lost tails the operator may drop
   */
  public Operator(
      SimulatedCluster cluster,
      List<String> topics,
      List<String> lossyTopics,
      List<String> drawnTopics,
      Violations violations) {
    this.client = new ClusterClient(cluster, "operator", TopicRequests.OWN.get(0));
    // It sends wrong requests on purpose, and judges the responses itself.
    client.expect(EnumSet.allOf(Errors.class));
    this.violations = violations;
    requests.addAll(new TopicRequests(client, topics, lossyTopics).all());
    requests.addAll(new ConfigRequests(client).all());
    requests.addAll(new DescribeRequests(client, topics).all());
    this.lostTails = new LostTailRequests(client, topics, drawnTopics);
    requests.addAll(lostTails.all());
    client.execute(this::next);
  }

  public void stop() {
    isStopped = true;
  }

  private void next() {
    if (isStopped) {
      return;
    }
    ApiMessage request = client.pick(requests).get();
    ApiKeys api = ApiKeys.forId(request.apiKey());
    short version = versionFor(api, request);
    client.callOnNewConnection(
        client.anyNode(),
        api,
        version,
        request,
        ClusterClient.TIMEOUT_MS,
        response -> checkResponse(api, version, request, response));
    client.after(1 + client.randomness().nextInt(MAX_PAUSE_MS), this::next);
  }

  /**
   * Draws a version, but returns the latest one if the drawn version lacks a field that the request
   * uses.
   */
  private short versionFor(ApiKeys api, ApiMessage request) {
    short version = (short) client.anyVersion(api);
    try {
      var _ = MessageUtil.toByteBufferAccessor(request, version);
      return version;
    } catch (UnsupportedVersionException | NullPointerException e) {
      // Kafka's serializers throw NullPointerException for a null field.
      return api.latestVersion(false);
    }
  }

  private void checkResponse(
      ApiKeys api, short version, ApiMessage request, @Nullable ApiMessage response) {
    if (response == null) {
      return;
    }
    lostTails.onResponse(request, response);
    if (AbstractResponse.parseResponse(
            api, MessageUtil.toByteBufferAccessor(response, version), version)
        .errorCounts()
        .containsKey(Errors.UNKNOWN_SERVER_ERROR)) {
      violations.add(
          Invariant.WRONG_ERROR, "%s for version %d of %s".formatted(response, version, request));
    }
  }
}
