package dev.tidemark.api.admin;

import dev.tidemark.api.ControllerResponder;
import dev.tidemark.api.ForwardingHandler;
import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import java.util.List;
import java.util.function.Supplier;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.authorizer.StandardAcl;

/**
 * Serves DescribeAcls from this node's metadata, and passes CreateAcls and DeleteAcls to the
 * controller (KIP-140).
 */
public final class AclHandler implements RequestHandler {
  private final ControllerCalls controller;
  private final Supplier<MetadataImage> metadata;
  private final boolean hasAuthorizer;

  public AclHandler(
      ControllerCalls controller, Supplier<MetadataImage> metadata, boolean hasAuthorizer) {
    this.controller = controller;
    this.metadata = metadata;
    this.hasAuthorizer = hasAuthorizer;
  }

  @Override
  public void handle(Request request) {
    if (!hasAuthorizer) {
      request.fail(
          Errors.SECURITY_DISABLED.exception(
              "No authorizer is configured; set authorizer.class.name on every broker and controller."));
    } else if (request.body() instanceof DescribeAclsRequest describe) {
      List<AclBinding> matching =
          metadata.get().acls().acls().values().stream()
              .map(StandardAcl::toBinding)
              .filter(describe.filter()::matches)
              .toList();
      request.respond(
          new DescribeAclsResponseData()
              .setResources(DescribeAclsResponse.aclsResources(matching)));
    } else if (request.body() instanceof DeleteAclsRequest delete) {
      List<AclBindingFilter> filters = delete.filters();
      controller.callFor(
          ForwardingHandler.clientOf(request),
          (active, reply) -> active.deleteAcls(filters, reply),
          new ControllerResponder<DeleteAclsResponseData>(request));
    } else {
      CreateAclsRequestData data = request.data(CreateAclsRequestData.class);
      controller.callFor(
          ForwardingHandler.clientOf(request),
          (active, reply) -> active.createAcls(data, reply),
          new ControllerResponder<CreateAclsResponseData>(request));
    }
  }
}
