package dev.tidemark.protocol.field;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.jspecify.annotations.Nullable;

/**
 * The tagged fields (KIP-482) that Tidemark adds to Kafka's messages, and their codec. Kafka and
 * earlier releases skip a tag that they do not know. A released field keeps its tag and encoding.
 * docs/internals/protocol.md is generated from this table.
 */
public enum PrivateField {
  // --- replication ---
  SHARD_ROUTE(
      10_110,
      Release.SECOND,
      "FetchRequest",
      "int16 shard count and int16 shard index, of the follower and then of the leader",
      "The data shards at both ends of a fetch session. Absent if both brokers have one shard."),
  VERIFIED_OFFSET(
      10_042,
      Release.THIRD,
      "FetchRequest.topics.partitions",
      "int64",
      "The offset up to which the follower's log was compared with a leader's."),
  LOG_END_OFFSET(
      10_000,
      Release.FIRST,
      "FetchResponse.responses.partitions",
      "int64",
      "The leader's log end offset."),
  EPOCH_VERIFIED(
      10_040,
      Release.SECOND,
      "FetchResponse.responses.partitions",
      "empty",
      "The leader verified the follower's last epoch although it has deleted those records."),
  FINAL_END(
      10_041,
      Release.SECOND,
      "FetchResponse.responses.partitions",
      "empty",
      "The leader appends nothing more in its epoch."),
  RECORD_EPOCHS(
      10_042,
      Release.THIRD,
      "FetchResponse.responses.partitions",
      "int32 epoch and int64 start offset, repeated",
      "The leader epochs of the returned records."),
  PURGE_NOTICE(
      10_043,
      Release.THIRD,
      "FetchResponse.responses.partitions",
      "int64 end offset, int64 stamp, int8 counted flag",
      "How far the leader has removed tombstones and transaction markers."),
  RECORDS_END(
      10_044,
      Release.THIRD,
      "FetchResponse.responses.partitions",
      "int64",
      "The end offset of the returned records, if it is below the log end offset."),
  COMPACTION_MARK(
      10_130,
      Release.FOURTH,
      "FetchRequest.topics.partitions",
      "four int64 and an int32; see `CompactionMark`",
      "The follower's compaction mark, if it has one."),
  COMPACTION_NOTICE(
      10_130,
      Release.FOURTH,
      "FetchResponse.responses.partitions",
      "a mark and four int64, see `CompactionState`; int8 flag",
      "The leader's compaction mark and progress, and whether the follower's mark is void."),
  FETCHES_IN_FLIGHT(
      10_150,
      Release.FOURTH,
      "FetchRequest",
      "int64",
      "How many of the session's responses the follower had yet to receive. Absent if no request overlaps this one."),
  WAIT_TIME(
      10_150,
      Release.FOURTH,
      "FetchResponse",
      "int64 nanoseconds",
      "How long a follower's request waited for records. A leader that sends it accepts overlapping requests."),
  READ_AHEAD(
      10_150,
      Release.FOURTH,
      "FetchRequest.topics.partitions",
      "empty",
      "The follower accepts further records before it has confirmed the last ones."),
  READ_POSITION(
      10_150,
      Release.FOURTH,
      "FetchResponse.responses.partitions",
      "int64 offset, int32 epoch",
      "The fetch offset and last fetched epoch that the leader used, if records in flight have outdated the requested ones."),
  ARRIVALS(
      10_180,
      Release.SIXTH,
      "FetchRequest FetchResponse.responses.partitions",
      "request: empty; response: int64 start offset, int64 end offset, int32 leader epoch and int64 milliseconds, repeated",
      "When the returned records arrived. A follower gets it unless that was just now. A mirror requests it, and then gets it with all records."),
  EARLIER_PRODUCERS(
      10_170,
      Release.FIFTH,
      "ListOffsetsRequest.topics.partitions ListOffsetsResponse.topics.partitions",
      "request: int64 offset; response: a producer snapshot",
      "For a follower whose tiered log is empty: the sequences of the batches below that offset."),
  READ_POINT(
      10_061,
      Release.SECOND,
      "ListOffsetsRequest.topics.partitions",
      "uuid topic id, int32 follower id, three int8 flags; see `ReadPointField`",
      "A follower requests the partition's read point."),

  PROMOTION(
      10_000,
      Release.THIRD,
      "LeaderChangeMessage",
      "empty",
      "In a partition's log: the topic was promoted here, so earlier producer ids mean nothing."),

  // --- controller ---
  KNOWN_REGISTRATION(
      10_002,
      Release.FIRST,
      "BrokerRegistrationRequest",
      "int64",
      "The broker's latest epoch in its own copy of the metadata, or -1. It tells a new incarnation from an old one whose request was delayed."),
  SYNCED_TOPICS(
      10_011,
      Release.SECOND,
      "BrokerRegistrationRequest",
      "uuid, repeated",
      "The topics that lost no records in an unclean shutdown."),
  RESTORED(
      10_210,
      Release.SIXTH,
      "BrokerRegistrationRequest",
      "empty",
      "The broker starts from an offline backup."),
  ADMISSION(
      10_140,
      Release.FOURTH,
      "BrokerRegistrationRequest BrokerRegistrationResponse",
      "int32 node id and UTF-8 text; see `AdmissionRequest` and `Admission`",
      "An empty node requests a node id. Nothing is registered."),
  FOUNDER(
      10_140,
      Release.FOURTH,
      "DescribeClusterResponse",
      "uuid, int8 state and UTF-8 addresses; see `FounderStatus`",
      "The node is empty, and waits to form a cluster."),
  REPLICA_REPORTS(
      10_010,
      Release.SECOND,
      "BrokerHeartbeatRequest",
      "see `ReplicaReportsField`",
      "The offsets and leader epochs of replicas, for an election."),
  ONLINE_LOG_DIRS(
      10_011,
      Release.THIRD,
      "BrokerHeartbeatRequest",
      "uuid, repeated",
      "The log directories that work, so that the controller notices a recovery. Absent on a broker with one."),
  SESSION_TIMEOUT(
      10_001,
      Release.FIRST,
      "BrokerHeartbeatResponse",
      "int64 milliseconds",
      "The broker's session timeout on this controller, which its lease must not outlast."),
  CONFIRMATION(
      10_060,
      Release.SECOND,
      "BrokerHeartbeatRequest BrokerHeartbeatResponse",
      "request: int64 1; response: int64",
      "Marks a confirmation round, for which reads are waiting. The response has the last committed metadata offset."),
  WALL_CLOCK(
      10_130,
      Release.FOURTH,
      "BrokerHeartbeatRequest BrokerHeartbeatResponse",
      "int64 milliseconds",
      "The broker's wall clock. The response has the median of all nodes' clocks, if the controller knows another node's."),
  DEFAULT_GROWTH(
      10_190,
      Release.SIXTH,
      "AlterPartitionReassignmentsRequest",
      "int64",
      "The request raises topics to their default replication factor, and no operator chose that number. Below level 6, the value is the throttle in bytes per second, or 0 if the brokers have one."),
  RENEW_LEADERSHIP(
      10_000,
      Release.FIRST,
      "AlterPartitionRequest.topics.partitions",
      "empty",
      "Requests a new leader epoch or, with an empty ISR, withdraws the replica."),
  LOG_INTACT(
      10_001,
      Release.THIRD,
      "AlterPartitionRequest.topics.partitions",
      "empty",
      "The replica that renews or withdraws is not known to have lost a record."),
  ISOLATED_PEERS(
      10_002,
      Release.THIRD,
      "AlterPartitionRequest.topics.partitions",
      "int32 broker id, repeated",
      "The followers that are isolated together with the withdrawing leader."),
  TIER_UPDATE(
      10_170,
      Release.FIFTH,
      "AlterPartitionRequest",
      "topic id, repeated",
      "The request changes the state of tiered storage, and no ISR. The listed topics are deleted, and so are their objects."),
  BUCKET_OWNER(
      10_171,
      Release.FIFTH,
      "AlterPartitionRequest",
      "UTF-8 lines: the expected token and claim, then the new token, claim and failure",
      "Replaces the token by which the cluster owns its bucket."),
  TIER_MARK(
      10_170,
      Release.FIFTH,
      "AlterPartitionRequest.topics.partitions",
      "UTF-8 text",
      "The partition's next mark."),
  MIRROR_EPOCH(
      10_003,
      Release.THIRD,
      "AlterPartitionRequest.topics.partitions",
      "int64",
      "A mirror's leader requests to lead on in a new leader epoch of at least this. If the request names an ISR, all other replicas leave ISR and ELR."),
  OWN_REQUEST(
      10_100,
      Release.SECOND,
      "EnvelopeRequest",
      "int64 1",
      "The envelope carries the broker's own request. The broker cannot name its principal, since it does not know how the controller maps its identity."),
  WITNESS(
      10_160,
      Release.FIFTH,
      "AllocateProducerIdsRequest AllocateProducerIdsResponse",
      "request: int64 broker epoch; response: int64 0 or 1",
      "Whether that broker refuses the responding voter's connections too. Nothing is allocated."),
  SOLE_VOTER(
      10_042,
      Release.SECOND,
      "VoteResponse BeginQuorumEpochResponse EndQuorumEpochResponse FetchResponse FetchSnapshotResponse AddRaftVoterResponse RemoveRaftVoterResponse UpdateRaftVoterResponse",
      "int32 node id, uuid directory id",
      "The responding node is the only voter of its quorum."),
  LINEAGE(
      10_140,
      Release.FOURTH,
      "VoteRequest VoteResponse BeginQuorumEpochRequest BeginQuorumEpochResponse EndQuorumEpochRequest EndQuorumEpochResponse FetchRequest FetchResponse FetchSnapshotRequest FetchSnapshotResponse UpdateRaftVoterRequest UpdateRaftVoterResponse",
      "uuid, repeated",
      "On the controller listener: the quorum recoveries that the sender's metadata log descends from. Absent if there were none."),
  CONTROLLER_STATUS(
      10_141,
      Release.FOURTH,
      "FetchRequest FetchResponse",
      "request: empty; response: int32 node id, uuid directory id, int8 is leader, int32 last epoch, int64 end offset",
      "On the controller listener: the state of a controller's metadata log, for `quorum recover`."),
  MOVED_VOTERS(
      10_161,
      Release.FIFTH,
      "FetchRequest FetchResponse",
      "UTF-8 lines of HOST:PORT",
      "With `CONTROLLER_STATUS`: the new address of a sender that is not at its stored one. The response has those that the controller has recently received."),
  STALL_TIMEOUT(
      10_162,
      Release.FIFTH,
      "FetchRequest FetchResponse",
      "int64 milliseconds",
      "On the controller listener: the fetch timeout that the sender's stalls need. Absent if it has had none."),
  VOTER_PROCESS(
      10_163,
      Release.FIFTH,
      "FetchRequest FetchResponse",
      "request: int32 node id, uuid directory id, int64 process id, int32 `String.hashCode` of its stored `HOST:PORT`, int64 end offset and int32 last epoch of its metadata log; response: int64 process id",
      "With `CONTROLLER_STATUS`: a random id that tells a voter from its copy. A request with it makes the receiver call the sender's stored address, and pass on the response if another process of that voter is there. A receiver that stores another address, in a log that is behind the sender's, responds with BROKER_NOT_AVAILABLE."),

  // --- transactions ---
  MARKER_BROKER_ID(
      10_090,
      Release.SECOND,
      "WriteTxnMarkersRequest",
      "int64",
      "The broker of the coordinator that sent the request."),
  MARKER_BROKER_EPOCH(
      10_091, Release.SECOND, "WriteTxnMarkersRequest", "int64", "That broker's epoch."),
  MARKER_SEQUENCE(
      10_092,
      Release.SECOND,
      "WriteTxnMarkersRequest",
      "int64",
      "Increases with each request, so that a leader recognizes one that arrives after its retry."),
  MARKER_LEADER_EPOCH(
      10_090,
      Release.SECOND,
      "WriteTxnMarkersRequest.markers.topics",
      "int64",
      "The leader epoch of the entry's only partition."),
  LAST_PRODUCER_EPOCH(
      10_090,
      Release.SECOND,
      "TransactionLogValue",
      "int64",
      "The producer's previous epoch, stored in `__transaction_state`."),

  // --- share groups ---
  STATE_EPOCH(
      10_120,
      Release.THIRD,
      "DeleteShareGroupStateRequest.topics.partitions",
      "int64",
      "The deletion's state epoch. State with a higher one is kept."),
  EPOCH_HISTORY(
      10_121,
      Release.FOURTH,
      "ReadShareGroupStateRequest.topics.partitions WriteShareGroupStateRequest.topics.partitions ShareSnapshotValue ShareUpdateValue",
      "int32 leader epoch, int64 high watermark, int64 end offset, then int32 epoch and int64 start offset, repeated",
      "The leader epochs of the records that a share group's state refers to."),

  // --- tools ---
  LOST_TAIL(
      10_000,
      Release.FIRST,
      "DescribeLogDirsRequest DescribeLogDirsResponse AlterReplicaLogDirsRequest AlterReplicaLogDirsResponse",
      "request: UTF-8 text; response: int8 status and content; see `LostTailField`",
      "Lists, reads or drops lost tails."),
  SNAPSHOT(
      10_070,
      Release.SECOND,
      "DescribeLogDirsRequest DescribeLogDirsResponse",
      "request: see `SnapshotField`; response: JSON",
      "One page of a replication snapshot."),
  RANGE_CHECK(
      10_071,
      Release.SECOND,
      "DescribeLogDirsRequest DescribeLogDirsResponse",
      "request: see `CheckField`; response: JSON",
      "Checks a range of a replica's batches."),
  COMPARISON(
      10_072,
      Release.THIRD,
      "DescribeLogDirsRequest DescribeLogDirsResponse",
      "see `CompareField`",
      "A leader's calls that compare a follower's log with its own, and their results."),
  CUT(
      10_160,
      Release.FIFTH,
      "DescribeLogDirsRequest DescribeLogDirsResponse",
      "see `CutField`",
      "A step in finding the offsets of one instant, for a backup."),
  CLOSED_BYTES(
      10_130,
      Release.FOURTH,
      "DescribeLogDirsRequest DescribeLogDirsResponse.results.topics.partitions",
      "request: empty; response: int64",
      "The size of a replica without its active segment."),
  FOLLOWER_MAY_RESTART(
      10_130,
      Release.FOURTH,
      "OffsetForLeaderEpochResponse.topics.partitions",
      "empty",
      "To a follower outside the ISR: no committed record depends on its copy, so it may empty its log on a full disk."),
  STRAYS(
      10_075,
      Release.FOURTH,
      "DescribeLogDirsRequest DescribeLogDirsResponse.results",
      "request: empty; response: int32 count, then up to 20 names as UTF-8 lines",
      "The stray directories in a log directory, if it has any."),
  WAITING_COPIES(
      10_076,
      Release.FOURTH,
      "DescribeLogDirsRequest DescribeLogDirsResponse.results",
      "request: empty; response: int64 needed bytes, int32 partition, int8 is a lost tail, uint8 length and UTF-8 topic, up to 20 times",
      "The repairs and lost tails that do not fit in a log directory."),
  RESTORE(
      10_140,
      Release.FOURTH,
      "ProduceRequest",
      "UTF-8 text",
      "The id of the restore that sends these batches, which keep their offsets."),
  EXPECTED_END(
      10_160,
      Release.FIFTH,
      "ProduceRequest",
      "int32 leader epoch, int64 offset",
      "The leader appends the batch only in this epoch and at this offset. For the schema registry."),
  ELECTION_TARGET(
      10_080,
      Release.SECOND,
      "ElectLeadersRequest",
      "int64",
      "The broker to elect in an unclean election."),
  FILTERED(
      10_100,
      Release.THIRD,
      "MetadataRequest MetadataResponse ListTransactionsRequest ListTransactionsResponse",
      "request: int64 0; response: int64 0 or 1",
      "Whether ACLs hide entries from the caller."),
  RECORDED_LEADERS(
      10_160,
      Release.FIFTH,
      "MetadataRequest",
      "empty",
      "The response names the leaders of the metadata, even where the broker refuses its own partitions."),
  KNOWN_PARTITIONS(
      10_220,
      Release.SIXTH,
      "OffsetCommitValue",
      "int64",
      "The topic's partitions from this index on were added after the group began to read it."),
  CHANGED_AT(
      10_221,
      Release.SIXTH,
      "ConsumerGroupMetadataValue StreamsGroupMetadataValue ShareGroupMetadataValue ShareGroupStatePartitionMetadataValue",
      "int64",
      "The wall time of the record, by which an abandoned group expires."),
  SOFTWARE_VERSION(
      10_200,
      Release.THIRD,
      "ApiVersionsRequest ApiVersionsResponse",
      "request: int64 1; response: UTF-8 text",
      "The node's release."),
  PRINCIPAL(
      10_201,
      Release.THIRD,
      "ApiVersionsRequest ApiVersionsResponse",
      "request: int64 1; response: UTF-8 text",
      "The caller's own principal.");

  private static final int UUID_BYTES = 2 * Long.BYTES;

  final int tag;
  final Release since;

  /**
   * The structs that may have the field, separated by spaces. Each is a message name, followed by
   * the path to a nested struct in Kafka's schema. These are names because class literals would
   * load all those classes at startup.
   */
  final String locations;

  final String encoding;
  final String meaning;

  PrivateField(int tag, Release since, String locations, String encoding, String meaning) {
    this.tag = tag;
    this.since = since;
    this.locations = locations;
    this.encoding = encoding;
    this.meaning = meaning;
  }

  /** Adds the field, keeping the tags in the ascending order that the protocol requires. */
  public void put(Message struct, byte[] value) {
    List<RawTaggedField> fields = struct.unknownTaggedFields();
    int index = fields.size();
    while (index > 0 && fields.get(index - 1).tag() > tag) {
      index--;
    }
    fields.add(index, new RawTaggedField(tag, value));
  }

  public void putLong(Message struct, long value) {
    put(struct, ByteBuffer.allocate(Long.BYTES).putLong(value).array());
  }

  public void putUuids(Message struct, List<Uuid> ids) {
    ByteBuffer out = ByteBuffer.allocate(ids.size() * UUID_BYTES);
    ids.forEach(new ByteBufferAccessor(out)::writeUuid);
    put(struct, out.array());
  }

  /** Empty if the field is absent. */
  public List<Uuid> uuidsIn(Message struct) {
    List<Uuid> ids = new ArrayList<>();
    ByteBuffer in = entriesIn(struct);
    while (in.remaining() >= UUID_BYTES) {
      ids.add(new Uuid(in.getLong(), in.getLong()));
    }
    return ids;
  }

  /** Adds an empty field, whose presence is its value. */
  public void putFlag(Message struct) {
    put(struct, new byte[0]);
  }

  public boolean isIn(Message struct) {
    return bytesIn(struct) != null;
  }

  /** Null if the field is absent. */
  public byte @Nullable [] bytesIn(Message struct) {
    for (RawTaggedField field : struct.unknownTaggedFields()) {
      if (field.tag() == tag) {
        return field.data();
      }
    }
    return null;
  }

  /** Null if the field is absent or shorter than {@code minBytes}. */
  public @Nullable ByteBuffer bufferIn(Message struct, int minBytes) {
    byte[] value = bytesIn(struct);
    return value == null || value.length < minBytes ? null : ByteBuffer.wrap(value);
  }

  /** For a field of repeated entries; empty if the field is absent. */
  public ByteBuffer entriesIn(Message struct) {
    byte[] value = bytesIn(struct);
    return ByteBuffer.wrap(value == null ? new byte[0] : value);
  }

  /** Returns {@code absent} unless the field has exactly eight bytes. */
  public long longIn(Message struct, long absent) {
    byte[] value = bytesIn(struct);
    return value == null || value.length != Long.BYTES ? absent : ByteBuffer.wrap(value).getLong();
  }
}
