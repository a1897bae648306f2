// What the page reads from DashboardRoutes and the HTTP API. For type checking only.

declare const uPlot: typeof import("uplot");

interface State {
  controls: "none" | "locked" | "enabled";
  cluster: Cluster;
}

interface Cluster {
  brokerId: number;
  totals: Record<"topics" | "partitions" | "offline" | "underReplicated" | "warnings", number>;
  brokers: Broker[];
  page: number;
  pages: number;
  partitions: Partition[];
  events: ReplicationEvent[];
  warnings: Record<"severity" | "subject" | "problem" | "remedy" | "command", string>[];
}

interface Broker {
  id: number;
  address: string;
  rack: string;
  state: "SERVING" | "NO_LEASE" | "NOT_RESPONDING" | "FENCED" | "OLDER_RELEASE";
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
  replicas: Record<number, Replica>;
}

interface Replica {
  logStartOffset: number;
  highWatermark: number;
  logEndOffset: number;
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
}

type Content = Partial<Record<"key" | "keyBase64" | "value" | "valueBase64", string | null>>;

interface RecordPage {
  records: (Content & { offset: number; leaderEpoch: number; timestamp: number; headers: Content[] })[];
  nextOffset: number;
  logStartOffset: number;
  highWatermark: number;
  broker: number;
}

interface Relayed {
  status: number;
  body: Partial<RecordPage> & { error?: string; message?: string; offset?: number; token?: string };
}

type Query = Record<string, string | number>;
type Child = Node | string | false | null | undefined;

interface Tour {
  title: string;
  replicas: 0 | 2 | 3;
  steps: { action: string; run(stage: import("./stage.js").Stage): Promise<unknown>; text: string }[];
}
