package dev.tidemark.acl;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Clock;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizerNotReadyException;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.image.AclsImage;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicsImage;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;
import org.apache.kafka.server.authorizer.Authorizer;
import org.jspecify.annotations.Nullable;

/**
 * Wraps Kafka's {@link StandardAuthorizer} and keeps it up to date with a node's metadata.
 * Decisions are cached until the ACLs change, so a repeated check costs one hash lookup regardless
 * of the number of ACLs. Owned by one thread; a node without an authorizer has no instance.
 */
public final class Authorization {
  /** May do everything. It is recognized by identity, so no login or envelope can claim it. */
  public static final KafkaPrincipal THIS_NODE = new KafkaPrincipal("Node", "self");

  /** With the limit on name length, this bounds the cache to about 20 MB. */
  private static final int MAX_CACHED = 50_000;

  /** The longest topic name. Group and transactional ids may have up to 32,767 bytes. */
  private static final int MAX_CACHED_NAME_LENGTH = 249;

  private final StandardAuthorizer authorizer = new StandardAuthorizer();
  private final Plugin<Authorizer> plugin;
  private final Supplier<MetadataImage> metadata;
  private final BooleanSupplier caughtUp;
  private final AuditLog audit;
  private final Map<Check, Boolean> decisions = new HashMap<>();
  private AclsImage applied = AclsImage.EMPTY;
  private boolean loaded;

  /**
   * Creates and configures the authorizer.
   *
   * @param configs {@code node.id}, {@code super.users} and {@code allow.everyone.if.no.acl.found}
   * @param caughtUp whether {@code metadata} includes everything that was committed at startup
   */
  public Authorization(
      Map<String, String> configs,
      Supplier<MetadataImage> metadata,
      BooleanSupplier caughtUp,
      Clock clock) {
    this.metadata = metadata;
    this.caughtUp = caughtUp;
    this.audit = new AuditLog(clock);
    authorizer.configure(configs);
    // The authorizer fails without sensors to record to, although nothing reads them.
    this.plugin = Plugin.wrapInstance(authorizer, new Metrics(), "authorizer.class.name");
  }

  /** {@code request} names the API or HTTP route in the audit log. */
  public Permissions of(KafkaPrincipal principal, InetAddress address, String request) {
    return new Caller(principal, address, request);
  }

  /**
   * The authorizer for the group coordinator, which uses it to filter the topics that a regular
   * expression matches.
   */
  public Plugin<Authorizer> plugin() {
    return plugin;
  }

  /**
   * Applies changed ACLs. Checks through {@link Permissions} call this method themselves; checks
   * through {@link #plugin} do not.
   */
  @SuppressWarnings("ReferenceEquality") // an image without changes is the same object
  public void refresh() {
    // Read caughtUp before the ACLs, since the metadata may advance on another thread in between.
    boolean completesLoad = !loaded && caughtUp.getAsBoolean();
    AclsImage current = metadata.get().acls();
    if (current != applied) {
      applied.acls().keySet().stream()
          .filter(id -> !current.acls().containsKey(id))
          .forEach(authorizer::removeAcl);
      current.acls().entrySet().stream()
          .filter(acl -> !applied.acls().containsKey(acl.getKey()))
          .forEach(acl -> authorizer.addAcl(acl.getKey(), acl.getValue()));
      applied = current;
      decisions.clear();
    }
    if (completesLoad) {
      loaded = true;
      authorizer.completeInitialLoad();
    }
  }

  @SuppressWarnings("ReferenceEquality")
  private boolean decide(Check check, String request) {
    if (check.principal() == THIS_NODE) {
      return true;
    }
    refresh();
    Boolean cached = decisions.get(check);
    if (cached != null) {
      return cached;
    }
    boolean allowed;
    try {
      allowed = authorize(check) == AuthorizationResult.ALLOWED;
    } catch (AuthorizerNotReadyException e) {
      audit.logNotLoaded(check, request);
      throw e;
    }
    if (check.name() == null || check.name().length() <= MAX_CACHED_NAME_LENGTH) {
      if (decisions.size() >= MAX_CACHED) {
        decisions.clear();
      }
      decisions.put(check, allowed);
    }
    return allowed;
  }

  private AuthorizationResult authorize(Check check) {
    AuthorizableRequestContext context =
        new RequestContext(
            new RequestHeader(ApiKeys.METADATA, (short) 0, "", 0),
            "",
            check.address(),
            check.principal(),
            new ListenerName(""),
            SecurityProtocol.PLAINTEXT,
            ClientInformation.EMPTY,
            false); // StandardAuthorizer decides by principal and address alone
    if (check.name() == null) {
      return authorizer.authorizeByResourceType(context, check.operation(), check.type());
    }
    ResourcePattern resource = new ResourcePattern(check.type(), check.name(), PatternType.LITERAL);
    return authorizer
        .authorize(context, List.of(new Action(check.operation(), resource, 1, false, false)))
        .get(0);
  }

  private final class Caller implements Permissions {
    private final KafkaPrincipal principal;
    private final InetAddress address;
    private final String request;
    private @Nullable Map<Check, Boolean> remembered;

    Caller(KafkaPrincipal principal, InetAddress address, String request) {
      this.principal = principal;
      this.address = address;
      this.request = request;
    }

    @Override
    public KafkaPrincipal principal() {
      return principal;
    }

    @Override
    public boolean allows(AclOperation operation, ResourceType type, String name) {
      // Reject a null name, which Check would treat as "any resource".
      return audited(new Check(principal, address, operation, type, requireNonNull(name)));
    }

    @Override
    public boolean has(AclOperation operation, ResourceType type, String name) {
      return decision(new Check(principal, address, operation, type, requireNonNull(name)));
    }

    @Override
    public boolean allowsOnSomeTopic(AclOperation operation) {
      return audited(new Check(principal, address, operation, ResourceType.TOPIC, null));
    }

    @Override
    public void rememberDecisions() {
      remembered = remembered == null ? new HashMap<>() : remembered;
    }

    private boolean decision(Check check) {
      return remembered == null
          ? decide(check, request)
          : remembered.computeIfAbsent(check, unknown -> decide(unknown, request));
    }

    private boolean audited(Check check) {
      boolean allowed = decision(check);
      audit.logDecision(check, request, allowed);
      return allowed;
    }

    @Override
    public Map<String, String> topicConfigs(String topic) {
      return metadata
          .get()
          .configs()
          .configMapForResource(new ConfigResource(ConfigResource.Type.TOPIC, topic));
    }

    @Override
    public TopicsImage topics() {
      return metadata.get().topics();
    }
  }
}
