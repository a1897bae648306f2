// What the page reads from DashboardRoutes and the HTTP API. For type checking only.

declare const uPlot: typeof import("uplot");

interface State {
  controls: "none" | "locked" | "enabled";
  cluster: Cluster;
}

interface Cluster {
  brokerId: number;
  totals: Record<"topics" | "partitions" | "offline" | "underReplicated" | "warnings", number>;
  users: Tally;
  internal: Tally;
  brokers: Broker[];
  page: number;
  pages: number;
  partitions: Partition[];
  events: ReplicationEvent[];
}

type Tally = Record<"topics" | "partitions" | "offline" | "underReplicated", number>;

type Finding = Record<"check" | "severity" | "subject" | "message" | "remedy" | "command", string> & {
  consequences: string[];
};

interface Diagnosis {
  findings: Finding[];
  unknown: string[];
  tolerance: { statement: string } | null;
}

interface Broker {
  id: number;
  address: string;
  rack: string;
  state: "SERVING" | "NO_LEASE" | "NOT_RESPONDING" | "FENCED" | "OLDER_RELEASE";
  confirmed: number;
  httpUrl: string | null;
  leaders: number;
  summary: {
    writeRate: Throughput;
    commitLatency: Record<"p50Ms" | "p99Ms" | "p999Ms", number>;
    followers: Lag[];
    lagging: string[];
  } | null;
}

type Throughput = Record<"recordsPerSecond" | "bytesPerSecond", number>;
type Lag = Record<"brokerId" | "lagOffsets" | "lagBytes" | "lagMs", number>;

interface Partition {
  name: string;
  topic: string;
  facts: { partition: number; leader: number; leaderEpoch: number; replicas: number[]; isr: number[] };
  served: boolean;
  replicas: Record<number, Replica>;
}

interface Replica {
  logStartOffset: number;
  highWatermark: number;
  logEndOffset: number;
  sizeBytes: number;
  remote:
    | (Record<"startOffset" | "remoteBytes" | "lagBytes" | "overdueMs", number> & { problem: string | null })
    | null;
  held: boolean;
  leader: { underMinIsr: boolean; stalledMs: number; followers: (Lag & { logEndOffset: number })[] } | null;
}

interface ReplicationEvent {
  timestampMs: number;
  kind: "ELECTION" | "UNCLEAN_ELECTION" | "NO_LEADER" | "ISR_SHRINK" | "ISR_EXPAND" | "TRUNCATION";
  topic: string;
  partition: number;
  leaderEpoch: number;
  description: string;
}

interface Group {
  id: string;
  state: string;
  topics: string[];
  lag: number | null;
  members: number | null;
  protocol: string | null;
}

interface Topic {
  counts: { name: string; internal: boolean; replicationFactor: number } & Omit<Tally, "topics">;
  sizeBytes: number | null;
  rules: { minIsr: number; slack: number } | null;
}

interface Contract extends Record<"ordering" | "freshness" | "singleWriter", { statement: string }> {
  withoutQuorum: { statement: string; exception: string | null };
  durability: { statement: string }[];
  warnings: { severity: string; problem: string }[];
}

interface PartitionLag extends Record<"committed" | "endOffset" | "lag", number | null> {
  topic: string;
  partition: number;
  memberId: string | null;
}

interface Transaction extends Record<"producerId" | "producerEpoch" | "coordinator" | "timeoutMs", number> {
  id: string;
  state: string;
  openMs: number | null;
  partitions: string[];
}

interface LostTail {
  id: string;
  entry: { state: "UNCONFIRMED" | "GONE" | "EXACT" } & Record<
    "ofBroker" | "startOffset" | "endOffset" | "records" | "committedRecords" | "bytes" | "keptBytes" | "atMs",
    number
  >;
}

interface LogDir {
  path: string;
  online: boolean;
  totalBytes: number;
  usableBytes: number;
}

interface Quorum extends Record<"leaderId" | "leaderEpoch" | "highWatermark", number> {
  members: { id: number; voter: boolean; lagOffsets: number | null; lagMs: number | null }[];
}

interface Link extends Record<"lagOffsets" | "lagMs" | "percentCopied" | "catchUpSeconds", number | null> {
  name: string;
  state: string;
  partitions: number;
}

interface Mirror extends Record<"highWatermark" | "sourceHighWatermark" | "lagOffsets" | "lagMs", number | null> {
  topic: string;
  partition: number;
  state: string;
  problem: string | null;
}

interface Page<Row> {
  rows: Row[];
  page: number;
  pages: number;
  total: number;
}

interface Change {
  effects: string[];
  warnings: string[];
  confirm: string;
  outcome: Record<string, number>;
}

type ChangeRequest = { query: Query; body?: string };

interface Session {
  user: string | null;
  cluster: boolean;
  changes: boolean;
  schemas: boolean;
}

interface Move {
  topic: string;
  partition: number;
  adding: number[];
  removing: number[];
  bytesLeft: number | null;
}

interface Envelope {
  gaps: string[];
  stale: boolean;
  partitions: number;
}

/** The data in each route's envelope. */
interface PageData {
  topics: Page<Topic>;
  moves: { moves: Page<Move>; bytesLeft: number };
  topic: {
    topic: Topic;
    contract: Contract | null;
    retention: string | null;
    configs: Record<string, string> | null;
    mayWrite: boolean;
    mayConfigure: boolean;
  };
  "topic-partitions": Page<{ facts: Partition["facts"]; logStartOffset: number | null; highWatermark: number | null }>;
  "group-list": Page<Group>;
  group: {
    state: string;
    protocol: string;
    coordinator: number;
    lag: number | null;
    members: Page<{ id: string; clientId: string; host: string; partitions: number }>;
    partitions: Page<PartitionLag>;
  };
  nodes: {
    reports: Record<number, { version: string; logDirs: LogDir[] }>;
    controllers: number[];
    quorum: Quorum | null;
  };
  transactions: Page<Transaction>;
  subjects: Page<{ subject: string; type: string; version: number; id: number; topic: string | null }>;
  subject: {
    versions: number[];
    compatibility: string | null;
    topic: string | null;
    shown: SchemaVersion;
    compared: SchemaVersion | null;
  };
  links: Page<Link>;
  link: {
    link: Link;
    config: { clusterId: string; topics: string; groups: string; bytesPerSecond: number };
    problems: string[];
    offsetsAgeMs: number | null;
    partitions: Page<Mirror>;
  };
  "lost-tails": { tails: Page<LostTail>; folded: number };
}

type Content = Partial<Record<"key" | "keyBase64" | "value" | "valueBase64", string | null>>;

type Field = "key" | "value";

interface LogRecord extends Content, Record<"offset" | "leaderEpoch" | "timestamp", number> {
  headers: Content[];
  partition?: number;
  transaction?: "ABORTED" | "PENDING";
  shortened?: boolean;
  problem?: string;
  keySchema?: RecordSchema;
  valueSchema?: RecordSchema;
  keyError?: string;
  valueError?: string;
}

type RecordSchema = { id?: number; guid?: string; type: string; message?: string };
type SchemaUsage = { subject: string; version: number };
type DiffLine = { text: string; oldNumber: number; newNumber: number };

interface SchemaVersion {
  version: number;
  id: number;
  type: string;
  schema: string;
  references: (SchemaUsage & { name: string })[];
}

type Direction = "older" | "newer";
type StepRange = Record<"partition" | "logStartOffset" | "highWatermark" | "from" | "to", number>;
type StepFailure = { partition: number; message: string };

interface Step {
  topicId: string;
  partitionCount: number;
  records: LogRecord[];
  ranges: StepRange[];
  failures: StepFailure[];
  isCut: boolean;
  registryOutage: string | null;
}

interface RecordPage {
  records: LogRecord[];
  offset: number;
  nextOffset: number;
  logStartOffset: number;
  highWatermark: number;
  partitions: number;
}

interface Relayed {
  status: number;
  body: Partial<RecordPage> & { error?: string; message?: string; offset?: number; token?: string };
}

type Query = Record<string, string | number>;
type Route = { path: string[]; query: Record<string, string> };
/** Builds a page, which polls until the signal aborts. */
type View = (signal: AbortSignal, name: string) => HTMLElement[];
type Child = Node | string | false | null | undefined;

interface Tour {
  title: string;
  replicas: 0 | 2 | 3;
  steps: { action: string; run(stage: import("./stage.js").Stage): Promise<unknown>; text: string }[];
}
