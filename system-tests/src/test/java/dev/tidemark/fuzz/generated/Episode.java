package dev.tidemark.fuzz.generated;

import static dev.tidemark.fuzz.generated.Plan.any;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.requests.ResponseHeader;

/**
 * One node's run under generated requests, determined by its seed. Each episode draws only a few
 * APIs, so that their requests interact.
 */
final class Episode {
  static final int REQUESTS = 250;

  private static final String STRANGER = "stranger";
  private static final int MAX_WAIT_S = 40;

  /** Beyond this, the episode ends early: the virtual disk is in the heap. */
  private static final int MAX_PARTITIONS = 1_500;

  private static final long MAX_DISK_BYTES = 24 << 20;
  private static final long HEAP_SLACK_BYTES = 2 << 20;
  private static final long HEAP_PER_PARTITION = 32 << 10;

  /** The virtual disk keeps two copies, each with spare capacity. */
  private static final long HEAP_PER_STORED_BYTE = 10;

  private static final long SESSION_BYTES_PER_PARTITION = 200;

  /** These wait as long as their own timeouts say, which may be weeks. */
  private static final Set<ApiKeys> MAY_WAIT =
      Set.of(ApiKeys.FETCH, ApiKeys.SHARE_FETCH, ApiKeys.JOIN_GROUP, ApiKeys.SYNC_GROUP);

  /** Members are in memory before they are stored, up to max.message.bytes each. */
  private static final Set<ApiKeys> JOINS = Set.of(ApiKeys.JOIN_GROUP, ApiKeys.SYNC_GROUP);

  /**
   * Their purpose is to unregister or fence a broker, or to report a replica's failed directory.
   */
  private static final Set<ApiKeys> REMOVE_REPLICAS =
      Set.of(
          ApiKeys.UNREGISTER_BROKER,
          ApiKeys.ENVELOPE,
          ApiKeys.BROKER_HEARTBEAT,
          ApiKeys.BROKER_REGISTRATION,
          ApiKeys.ASSIGN_REPLICAS_TO_DIRS);

  private static final int MAX_MEMBER_BYTES = 1 << 20;

  private static final List<ApiKeys> APIS = weightedApis();

  private record Sent(Plan plan, int correlationId, boolean expectsResponse) {}

  private final SplittableRandom random;
  private final VirtualNode.Setup setup;
  private final String user;
  private final LogWatch log;
  private final List<Peer> peers = new ArrayList<>();
  private VirtualNode node;
  private Vocabulary vocabulary;
  private volatile String latest = "the start";
  private int sent;
  private long sentBytes;
  private long fresh;
  private long sessionPartitions;
  private long memberBytes;
  private boolean mayHaveRemovedReplicas;

  Episode(long seed, LogWatch log) {
    this.random = new SplittableRandom(seed);
    this.log = log;
    this.user = any(List.of("anyone", "anyone", STRANGER, Administrator.TENANT), random);
    this.setup =
        new VirtualNode.Setup(
            !user.equals("anyone"), any(List.of(1, 3), random), random.nextBoolean());
  }

  /** Weights each API by its number of fields and config keys. */
  private static List<ApiKeys> weightedApis() {
    List<ApiKeys> apis = new ArrayList<>();
    for (ApiKeys api : ApiKeys.values()) {
      if (api.hasValidVersion()) {
        int fields = Field.request(api, api.latestVersion()).descendants().size();
        int configKeys = api.name.endsWith("AlterConfigs") ? 25 : 0;
        apis.addAll(Collections.nCopies(isAbsent(api) ? 1 : 3 + fields + configKeys, api));
      }
    }
    return apis;
  }

  static boolean isAbsent(ApiKeys api) {
    return api.name.matches(".*(Telemetry|Delegation).*");
  }

  int sent() {
    return sent;
  }

  /** The episode's latest action. Safe to call on any thread. */
  String latest() {
    return "%s on %s, after %d requests, at %s".formatted(user, setup, sent, latest);
  }

  void run() throws IOException {
    node = new VirtualNode(setup);
    log.expectOfflinePartitionsWhile(() -> mayHaveRemovedReplicas && node.hasRemovedReplicas());
    vocabulary = new Vocabulary(node);
    Administrator administrator = new Administrator(node);
    administrator.setUp(setup.hasAcls());
    administrator.describeEverything();
    long heapBytes = WorkMeter.liveHeapBytes() - explainedBytes();

    List<ApiKeys> apis = new ArrayList<>();
    while (apis.size() < 20) {
      apis.add(any(APIS, random));
    }
    while (sent < REQUESTS
        && node.partitions() < MAX_PARTITIONS
        && node.disk().usedBytes() < MAX_DISK_BYTES) {
      converse(apis);
    }

    latest = "the end";
    node.advanceMs(15_000);
    checkNoLeak(heapBytes);
    checkServes(administrator);
    if (setup.hasAcls() || !setup.hasQuorum()) { // others may have taken over the node's id
      latest = "the restart";
      node.killAndStart();
      node.advanceMs(1_000);
      checkServes(administrator);
    }
  }

  private void checkServes(Administrator administrator) throws IOException {
    administrator.describeEverything();
    if (setup.hasAcls()) {
      administrator.produce();
    }
    log.check();
  }

  private void checkNoLeak(long heapBytesBefore) {
    if (peers.stream().anyMatch(peer -> peer.framesInUse() > 0)) {
      throw new Finding("a leak", "a request's frame is not released");
    }
    if (node.disk().slicesInUse() > 0) {
      throw new Finding("a leak", "a file slice is not released");
    }
    peers.clear();
    if (setup.hasAcls()) {
      emptyCaches();
      latest = "the end";
    }
    long keptBytes = WorkMeter.liveHeapBytes() - explainedBytes() - heapBytesBefore;
    if (keptBytes > HEAP_SLACK_BYTES) {
      throw new Finding("memory is kept that nothing explains", (keptBytes >> 10) + " KiB");
    }
  }

  /** The heap that a node may use: for stored data, partitions, sessions and members. */
  private long explainedBytes() {
    return HEAP_PER_STORED_BYTE * (node.disk().usedBytes() + memberBytes)
        + HEAP_PER_PARTITION * node.partitions()
        + SESSION_BYTES_PER_PARTITION * sessionPartitions;
  }

  /** Two bounded caches are emptied at a shard's next denial: its audit lines and decisions. */
  private void emptyCaches() {
    new Administrator(node).changeAcls();
    for (int shard = 0; shard < setup.shards(); shard++) {
      Peer peer = new Peer(node, shard, user, false);
      send(peer, Plan.ordinary(ApiKeys.DELETE_RECORDS, (short) 0, 0), new ArrayDeque<>(), false);
      peer.disconnect();
    }
  }

  /** One connection: a request, the same one with fresh names, or a pipeline of others. */
  private void converse(List<ApiKeys> apis) {
    Plan plan = Plan.draw(any(apis, random), random);
    boolean toController =
        setup.hasQuorum()
            && ApiKeys.controllerApis().contains(plan.api())
            && (!ApiKeys.brokerApis().contains(plan.api()) || random.nextInt(4) == 0);
    Peer peer = new Peer(node, peers.size(), user, toController);
    peers.add(peer);
    boolean repeats = random.nextBoolean();
    boolean pipelines = random.nextInt(3) == 0;
    ArrayDeque<Sent> open = new ArrayDeque<>();
    sentBytes = 0;
    for (int left = any(List.of(1, 1, 1, 2, 3, 6), random); left > 0; left--) {
      if (!peer.isClosedByNode() && !peer.isPaused()) {
        send(peer, plan, open, pipelines);
        plan = repeats && !plan.isProduct() ? plan : Plan.draw(any(apis, random), random);
      }
    }
    if (random.nextInt(8) > 0) {
      measured(node::runEvents);
      awaitResponses(peer, open);
    }
    measured(() -> {
      peer.disconnect();
      node.runEvents();
    });
  }

  private void send(Peer peer, Plan plan, ArrayDeque<Sent> open, boolean pipelines) {
    ByteBuffer frame = new RequestWriter(plan, vocabulary, () -> fresh++).frame(++sent);
    latest = open.isEmpty() ? plan.toString() : latest + " + " + plan;
    sentBytes += frame.remaining();
    mayHaveRemovedReplicas |= !setup.hasAcls() && REMOVE_REPLICAS.contains(plan.api());
    if (!user.equals(STRANGER) && JOINS.contains(plan.api())) {
      memberBytes += Math.min(frame.remaining(), MAX_MEMBER_BYTES);
    }
    open.add(new Sent(plan, sent, plan.api() != ApiKeys.PRODUCE));
    measured(() -> {
      peer.write(frame);
      if (!pipelines) {
        node.runEvents();
      }
    });
    readResponses(peer, open);
  }

  private void measured(Runnable step) {
    int before = node.partitions();
    WorkMeter meter = new WorkMeter();
    step.run();
    meter.check(sentBytes, Math.max(before, node.partitions()));
    log.check();
  }

  private void awaitResponses(Peer peer, ArrayDeque<Sent> open) {
    readResponses(peer, open);
    for (int s = 0; open.stream().anyMatch(Sent::expectsResponse); s++) {
      boolean mayWait =
          peer.isPaused() || open.stream().anyMatch(one -> MAY_WAIT.contains(one.plan().api()));
      if (peer.isClosedByNode() || (s > 0 && (mayWait || hasOwnTimeout(open)))) {
        return;
      }
      if (s > MAX_WAIT_S) {
        throw new Finding("a connection is wedged", open.getFirst().plan());
      }
      measured(() -> node.advanceMs(1_000));
      readResponses(peer, open);
    }
  }

  private static boolean hasOwnTimeout(ArrayDeque<Sent> open) {
    return open.stream()
        .flatMap(one -> one.plan().values().keySet().stream())
        .anyMatch(path -> path.endsWith("imeoutMs"));
  }

  private void readResponses(Peer peer, ArrayDeque<Sent> open) {
    for (ByteBuffer bytes = peer.read(); bytes != null; bytes = peer.read()) {
      int correlationId = bytes.getInt(bytes.position());
      Sent request = open.remove();
      while (request.correlationId() != correlationId && !request.expectsResponse()) {
        request = open.remove(); // it had acks=0
      }
      if (request.correlationId() != correlationId) {
        throw new Finding("a response is out of order", request.plan());
      }
      ApiKeys api = request.plan().api();
      short version = request.plan().version();
      ResponseHeader.parse(bytes, api.responseHeaderVersion(version));
      Struct response = api.messageType.responseSchemas()[version].read(bytes);
      int entries = checkErrors(response, request.plan());
      if (response.hasField("session_id") && response.getInt("session_id") != 0) {
        sessionPartitions += entries;
      }
      vocabulary.learnFrom(response);
    }
  }

  /** Returns the number of structs. */
  private static int checkErrors(Object value, Plan plan) {
    int entries = 0;
    if (value instanceof Object[] array) {
      for (Object element : array) {
        entries += checkErrors(element, plan);
      }
    } else if (value instanceof Struct struct) {
      entries++;
      for (BoundField field : struct.schema().fields()) {
        Object inner = struct.get(field);
        if (field.def.name.endsWith("error_code")
            && inner.equals(Errors.UNKNOWN_SERVER_ERROR.code())) {
          Object message = struct.hasField("error_message") ? struct.get("error_message") : "";
          throw new Finding("UNKNOWN_SERVER_ERROR for " + plan.api().name, message);
        }
        entries += checkErrors(inner, plan);
      }
    }
    return entries;
  }
}
