package dev.tidemark.controller.config;

import dev.tidemark.controller.decision.Decision;
import dev.tidemark.env.Randomness;
import dev.tidemark.metadata.RandomIds;
import dev.tidemark.metadata.RejectedException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreateAclsResponseData.AclCreationResult;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.metadata.RemoveAccessControlEntryRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsResponse;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.metadata.authorizer.StandardAclWithId;
import org.apache.kafka.server.authorizer.internals.CidrUtils;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.MetadataVersion;

/** Decides CreateAcls and DeleteAcls. The changes of one request commit together. */
public final class AclChanges {
  /** The most ACLs that one request may create or delete, as in Kafka. */
  static final int MAX_CHANGES = 10_000;

  /**
   * The limit on the total length of the names in a request, so that its records fit into one
   * batch.
   */
  private static final int MAX_CHARACTERS = 2_000_000;

  /**
   * The most matches in a DeleteAcls response. Every filter lists its matches, so overlapping
   * filters could make the response huge.
   */
  private static final int MAX_MATCHES = 10 * MAX_CHANGES;

  /**
   * The most filter-to-ACL comparisons per request. The limit is never lower than the number of
   * ACLs, so a single filter always passes.
   */
  private static final int MAX_COMPARISONS = 250_000;

  private AclChanges() {}

  public static Decision<CreateAclsResponseData> create(
      MetadataImage image, CreateAclsRequestData request, Randomness randomness) {
    long characters =
        request.creations().stream()
            .mapToLong(
                one -> one.resourceName().length() + one.principal().length() + one.host().length())
            .sum();
    if (request.creations().size() > MAX_CHANGES || characters > MAX_CHARACTERS) {
      throw invalid(
          "A request may create at most %d ACLs with %d characters; send several requests."
              .formatted(MAX_CHANGES, MAX_CHARACTERS));
    }
    Set<StandardAcl> existing = new HashSet<>(image.acls().acls().values());
    List<ApiMessageAndVersion> records = new ArrayList<>();
    CreateAclsResponseData response = new CreateAclsResponseData();
    for (AclCreation creation : request.creations()) {
      AclCreationResult result = new AclCreationResult();
      try {
        StandardAcl acl = validated(creation, image.features().metadataVersionOrThrow());
        if (existing.add(acl)) {
          ApiMessage record = new StandardAclWithId(RandomIds.next(randomness), acl).toRecord();
          records.add(new ApiMessageAndVersion(record, (short) 0));
        }
      } catch (RejectedException e) {
        result.setErrorCode(e.error().code()).setErrorMessage(e.message());
      }
      response.results().add(result);
    }
    return new Decision<>(records, response);
  }

  private static StandardAcl validated(AclCreation creation, MetadataVersion version) {
    StandardAcl acl;
    try {
      acl = StandardAcl.fromAclBinding(CreateAclsRequest.aclBinding(creation));
    } catch (IllegalArgumentException e) {
      throw invalid("ANY and MATCH are for filters: " + e.getMessage());
    }
    if (acl.resourceName().isEmpty()) {
      throw invalid("The resource name is empty; use * to match every resource.");
    }
    if (acl.resourceType() == ResourceType.CLUSTER
        && !acl.resourceName().equals(Resource.CLUSTER_NAME)) {
      throw invalid("The only valid name for the CLUSTER resource is " + Resource.CLUSTER_NAME);
    }
    if (!acl.principal().contains(":")) {
      throw invalid(
          "The principal '%s' must be TYPE:NAME, such as User:alice.".formatted(acl.principal()));
    }
    if (acl.host().isEmpty()) {
      throw invalid("The host is empty; use * to match every host.");
    }
    if (acl.host().contains("/")) {
      validateCidr(acl.host(), version);
    }
    return acl;
  }

  private static void validateCidr(String host, MetadataVersion version) {
    if (!version.isCidrAclSupported()) {
      throw new RejectedException(
          Errors.UNSUPPORTED_VERSION,
          "Hosts in CIDR notation need metadata.version %s."
              .formatted(MetadataVersion.IBP_4_4_IV1));
    }
    try {
      CidrUtils.validate(host);
    } catch (IllegalArgumentException e) {
      throw invalid("The host '%s' is not valid CIDR notation: %s".formatted(host, e.getMessage()));
    }
  }

  public static Decision<DeleteAclsResponseData> delete(
      MetadataImage image, List<AclBindingFilter> filters) {
    if (filters.size() > MAX_CHANGES) {
      throw tooManyDeletions();
    }
    List<List<Stored>> candidates = candidates(image, filters);
    Set<Uuid> deleted = new LinkedHashSet<>();
    DeleteAclsResponseData response = new DeleteAclsResponseData();
    int matches = 0;
    for (int i = 0; i < filters.size(); i++) {
      AclBindingFilter filter = filters.get(i);
      DeleteAclsFilterResult result = new DeleteAclsFilterResult();
      for (Stored one : candidates.get(i)) {
        if (filter.matches(one.acl())) {
          deleted.add(one.id());
          result.matchingAcls().add(DeleteAclsResponse.matchingAcl(one.acl(), ApiError.NONE));
          if (deleted.size() > MAX_CHANGES || ++matches > MAX_MATCHES) {
            throw tooManyDeletions();
          }
        }
      }
      response.filterResults().add(result);
    }
    return new Decision<>(
        deleted.stream()
            .map(id ->
                new ApiMessageAndVersion(new RemoveAccessControlEntryRecord().setId(id), (short) 0))
            .toList(),
        response);
  }

  /**
   * For each filter, the ACLs that it could match: those with its resource name or those with its
   * principal, whichever are fewer.
   */
  private static List<List<Stored>> candidates(
      MetadataImage image, List<AclBindingFilter> filters) {
    List<Stored> all = new ArrayList<>();
    image.acls().acls().forEach((id, acl) -> all.add(new Stored(id, acl.toBinding())));
    Map<String, List<Stored>> byName =
        all.stream().collect(Collectors.groupingBy(one -> one.acl().pattern().name()));
    Map<String, List<Stored>> byPrincipal =
        all.stream().collect(Collectors.groupingBy(one -> one.acl().entry().principal()));
    List<List<Stored>> candidates = new ArrayList<>(filters.size());
    for (AclBindingFilter filter : filters) {
      ResourcePatternFilter pattern = filter.patternFilter();
      String principal = filter.entryFilter().principal();
      boolean byExactName = pattern.name() != null && pattern.patternType() != PatternType.MATCH;
      List<Stored> ofName = byExactName ? byName.getOrDefault(pattern.name(), List.of()) : all;
      List<Stored> ofPrincipal =
          principal == null ? all : byPrincipal.getOrDefault(principal, List.of());
      candidates.add(ofName.size() <= ofPrincipal.size() ? ofName : ofPrincipal);
    }
    if (candidates.stream().mapToLong(List::size).sum() > Math.max(MAX_COMPARISONS, all.size())) {
      throw invalid(
          "The filters need more than %d comparisons with ACLs; send fewer, or give each a principal or an exact resource name."
              .formatted(MAX_COMPARISONS));
    }
    return candidates;
  }

  private record Stored(Uuid id, AclBinding acl) {}

  private static RejectedException tooManyDeletions() {
    return invalid(
        "A request may delete at most %d ACLs; use fewer or narrower filters."
            .formatted(MAX_CHANGES));
  }

  private static RejectedException invalid(String message) {
    return new RejectedException(Errors.INVALID_REQUEST, message);
  }
}
