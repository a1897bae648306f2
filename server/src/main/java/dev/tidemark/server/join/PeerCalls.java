package dev.tidemark.server.join;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.controller.member.Admission;
import dev.tidemark.controller.member.AdmissionRequest;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.call.NodeCallers;
import java.io.EOFException;
import java.io.IOException;
import java.net.UnknownHostException;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import javax.security.sasl.AuthenticationException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.BrokerRegistrationResponseData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeQuorumRequest;

/** An empty node's requests to its peers, with the credentials of its own listeners. */
final class PeerCalls implements AutoCloseable {
  private static final int TIMEOUT_MS = 5_000;
  private static final byte CONTROLLER_ENDPOINTS = 2;
  private static final String NOT_AUTHORIZED =
      "this node's principal is not authorized; add it to super.users on all nodes";

  private final BrokerConfig config;
  private final OwnAddresses own;
  private final NodeCallers callers;

  PeerCalls(BrokerConfig config) {
    this.config = config;
    this.own = new OwnAddresses(config);
    this.callers = new NodeCallers(config);
  }

  OwnAddresses own() {
    return own;
  }

  /** Finds out what is at an address, which may belong to any listener. */
  Peer identify(QuorumAddress address) {
    Peer direct = identifyOnAnyListener(address);
    return direct instanceof Peer.Unreachable
        ? own.controllerBeside(address)
            .map(beside -> identify(callers.controllers(), beside))
            .filter(peer -> !(peer instanceof Peer.Unreachable))
            .orElse(direct)
        : direct;
  }

  private Peer identifyOnAnyListener(QuorumAddress address) {
    Peer first = identify(callers.controllers(), address);
    if (!(first instanceof Peer.Unreachable)) {
      return first;
    }
    // Each kind of connection is tried once: all PLAINTEXT listeners have the same caller.
    return config.listeners().stream()
        .map(listener -> callers.brokers(listener.name()))
        .distinct()
        .filter(caller -> !caller.equals(callers.controllers()))
        .map(caller -> identify(caller, address))
        .filter(Peer.Cluster.class::isInstance)
        .findFirst()
        .orElse(first);
  }

  private Peer identify(Caller caller, QuorumAddress address) {
    try {
      var response =
          (DescribeClusterResponseData)
              call(
                  caller,
                  address,
                  new DescribeClusterRequestData().setEndpointType(CONTROLLER_ENDPOINTS),
                  1);
      FounderStatus founder = FounderStatus.decode(response);
      if (founder != null) {
        return founder;
      }
      return switch (Errors.forCode(response.errorCode())) {
        case NONE ->
            new Peer.Cluster(
                response.clusterId(),
                response.brokers().stream()
                    .sorted(
                        Comparator.comparing(voter -> voter.brokerId() != response.controllerId()))
                    .map(voter -> new QuorumAddress(voter.host(), voter.port()))
                    .toList());
        case MISMATCHED_ENDPOINT_TYPE -> describeThroughBroker(caller, address);
        default -> failed(address, response.errorCode());
      };
    } catch (IOException e) {
      return new Peer.Unreachable(describe(address, e), e instanceof AuthenticationException);
    }
  }

  private Peer describeThroughBroker(Caller caller, QuorumAddress address) throws IOException {
    var cluster =
        (DescribeClusterResponseData) call(caller, address, new DescribeClusterRequestData(), 1);
    if (cluster.errorCode() != Errors.NONE.code()) {
      return failed(address, cluster.errorCode());
    }
    var quorum =
        (DescribeQuorumResponseData)
            call(
                caller,
                address,
                DescribeQuorumRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION),
                2);
    if (quorum.errorCode() != Errors.NONE.code()) {
      return failed(address, quorum.errorCode());
    }
    String name = config.cluster().controllerListener();
    List<QuorumAddress> controllers =
        quorum.nodes().stream()
            .flatMap(node -> Stream.ofNullable(node.listeners().find(name)))
            .map(listener -> new QuorumAddress(listener.host(), listener.port()))
            .toList();
    if (controllers.isEmpty() && !quorum.nodes().isEmpty()) {
      return new Peer.Unreachable(
          "%s has no controller listener named %s. If it is a standalone node, add one and restart it: see 'Growing a standalone node' in docs/run/grow.md"
              .formatted(address.text(), name),
          true);
    }
    return new Peer.Cluster(cluster.clusterId(), controllers);
  }

  private static Peer failed(QuorumAddress address, short errorCode) {
    boolean isDenied = errorCode == Errors.CLUSTER_AUTHORIZATION_FAILED.code();
    return new Peer.Unreachable(
        address.text() + ": " + (isDenied ? NOT_AUTHORIZED : Errors.forCode(errorCode).message()),
        isDenied);
  }

  /** Asks the controllers in turn. An error in the result may pass; any other is thrown. */
  Admission requestAdmission(Peer.Cluster cluster, AdmissionRequest request)
      throws JoinRejectedException {
    StringBuilder problems = new StringBuilder();
    for (QuorumAddress controller : cluster.controllers()) {
      Admission admission;
      try {
        admission =
            Admission.decode(
                (BrokerRegistrationResponseData)
                    call(
                        callers.controllers(),
                        controller,
                        request.encode(),
                        AdmissionRequest.VERSION));
      } catch (IOException e) {
        if (e instanceof AuthenticationException) {
          throw new JoinRejectedException(describe(controller, e));
        }
        problems.append(" (").append(describe(controller, e)).append(')');
        continue;
      }
      switch (admission.error()) {
        case NONE, DUPLICATE_BROKER_REGISTRATION -> {
          return admission;
        }
        case INVALID_REGISTRATION -> throw new JoinRejectedException(admission.text());
        case CLUSTER_AUTHORIZATION_FAILED -> throw new JoinRejectedException(NOT_AUTHORIZED);
        case INCONSISTENT_CLUSTER_ID ->
            throw new JoinRejectedException(
                "the active controller runs a release before 0.3.0; upgrade the cluster first");
        case NOT_CONTROLLER -> {}
        default ->
            problems
                .append(" (")
                .append(controller.text())
                .append(": ")
                .append(admission.text())
                .append(')');
      }
    }
    return new Admission(
        Errors.NOT_CONTROLLER,
        AdmissionRequest.NO_ID,
        "cluster %s has no active controller that this node can reach%s; start a majority of its voters or, if their disks are lost, see docs/troubleshoot/lost-quorum.md"
            .formatted(cluster.id(), problems));
  }

  private static ApiMessage call(
      Caller caller, QuorumAddress address, ApiMessage request, int version) throws IOException {
    return caller.call(address.host(), address.port(), request, version, TIMEOUT_MS);
  }

  private static String describe(QuorumAddress address, IOException failure) {
    if (failure instanceof EOFException) {
      return address.text()
          + " closed the connection; check that this node has the security configs of that listener";
    }
    return address.text()
        + ": "
        + (failure instanceof UnknownHostException ? "unknown host" : failure.getMessage());
  }

  @Override
  public void close() {
    callers.close();
  }
}
