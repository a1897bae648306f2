package dev.tidemark.node;

import dev.tidemark.acl.Permissions;
import dev.tidemark.api.ControllerResponder;
import dev.tidemark.api.ForwardingHandler;
import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.network.AccessRule;
import dev.tidemark.network.HandlerRegistry;
import dev.tidemark.network.NoDelegationTokensHandler;
import dev.tidemark.network.NoSaslHandler;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.image.MetadataImage;

/**
 * Registers the APIs for SASL, SCRAM users and client quotas, on client listeners and on the
 * controller listener.
 */
final class SecurityHandlers {
  private SecurityHandlers() {}

  /** {@code forwarding} wraps a handler so that its requests go to the active controller. */
  static void register(
      HandlerRegistry registry,
      Supplier<MetadataImage> image,
      ControllerCalls controller,
      UnaryOperator<RequestHandler> forwarding) {
    registry
        .add(ApiKeys.SASL_HANDSHAKE, AccessRule.OPEN, new NoSaslHandler())
        .add(ApiKeys.SASL_AUTHENTICATE, AccessRule.OPEN, new NoSaslHandler())
        .add(
            ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS,
            SecurityHandlers::mayDescribeUsers,
            request -> describeUsers(request, image.get()))
        .add(
            ApiKeys.ALTER_USER_SCRAM_CREDENTIALS,
            AccessRule.cluster(AclOperation.ALTER),
            forwarding.apply(request -> alterUsers(request, controller)))
        .add(
            ApiKeys.DESCRIBE_CLIENT_QUOTAS,
            AccessRule.cluster(AclOperation.DESCRIBE_CONFIGS),
            request -> describeQuotas(request, image.get()))
        .add(
            ApiKeys.ALTER_CLIENT_QUOTAS,
            AccessRule.cluster(AclOperation.ALTER_CONFIGS),
            forwarding.apply(request -> alterQuotas(request, controller)));
  }

  /** Registers the delegation token APIs, which reject every request. For client listeners only. */
  static void registerDelegationTokens(HandlerRegistry registry) {
    RequestHandler rejecting = new NoDelegationTokensHandler();
    registry
        .add(ApiKeys.CREATE_DELEGATION_TOKEN, AccessRule.OPEN, rejecting)
        .add(ApiKeys.RENEW_DELEGATION_TOKEN, AccessRule.OPEN, rejecting)
        .add(ApiKeys.EXPIRE_DELEGATION_TOKEN, AccessRule.OPEN, rejecting)
        .add(ApiKeys.DESCRIBE_DELEGATION_TOKEN, AccessRule.OPEN, rejecting);
  }

  private static void describeQuotas(Request request, MetadataImage image) {
    request.respond(
        image.clientQuotas().describe(request.data(DescribeClientQuotasRequestData.class)));
  }

  private static void alterQuotas(Request request, ControllerCalls controller) {
    var data = request.data(AlterClientQuotasRequestData.class);
    controller.callFor(
        ForwardingHandler.clientOf(request),
        (target, reply) -> target.alterClientQuotas(data, reply),
        new ControllerResponder<AlterClientQuotasResponseData>(request));
  }

  private static boolean mayDescribeUsers(Request request, Permissions caller) {
    var data = request.data(DescribeUserScramCredentialsRequestData.class);
    if (data.users() == null) {
      // Null and empty both mean all users, but Kafka's error response fails on null.
      data.setUsers(List.of());
    }
    return AccessRule.cluster(AclOperation.DESCRIBE).admit(request, caller);
  }

  private static void describeUsers(Request request, MetadataImage image) {
    request.respond(
        image.scram().describe(request.data(DescribeUserScramCredentialsRequestData.class)));
  }

  private static void alterUsers(Request request, ControllerCalls controller) {
    var data = request.data(AlterUserScramCredentialsRequestData.class);
    controller.callFor(
        ForwardingHandler.clientOf(request),
        (target, reply) -> target.alterUserScramCredentials(data, reply),
        new ControllerResponder<AlterUserScramCredentialsResponseData>(request));
  }
}
