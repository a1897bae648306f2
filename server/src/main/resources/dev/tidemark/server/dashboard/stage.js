// What a tour can do with its partition. Every claim of a tour is checked against the real brokers.

import { act, fetchState, produce } from "./api.js";

export const TOPIC = "tidemark-tour";

/** Longer than replica.lag.time.max.ms plus one lag check. */
const TIMEOUT_MS = 60_000;
const POLL_MS = 150;

export class Stage {
  /** The token of the last acknowledged write. */
  token = "";
  ended = false;
  /** @type {Set<number>} */
  killed = new Set();

  /** @param {(line: string) => void} note shows a broker's response */
  constructor(note) {
    this.note = note;
  }

  /** Creates the topic with broker 2 as its leader. @param {number} replicas */
  async open(replicas) {
    await act("restart", { broker: 2 });
    await act("restart", { broker: 3 });
    await act("end-tour");
    await this.until("the last tour's topic to go", (partition) => !partition);
    await act("start-tour", { replicas });
    await this.until("the followers' first fetch", (partition) =>
      partition?.replicas[2]?.leader?.followers.every((one) => one.logEndOffset === 0),
    );
    await this.do("pause-lag-check", 2);
  }

  async close() {
    this.ended = true;
    for (const broker of this.killed) await act("restart", { broker });
    await act("end-tour");
  }

  /** @param {number} broker */
  replica(broker) {
    if (this.ended) throw new Error("The tour has ended.");
    return { topic: TOPIC, partition: 0, broker };
  }

  /** @param {string} action @param {...number} brokers one after the other */
  async do(action, ...brokers) {
    for (const broker of brokers) {
      if (action === "kill") this.killed.add(broker);
      await act(action, this.replica(broker));
    }
  }

  /** Writes one batch. @param {number} broker @param {string} acks @param {...string} values */
  async write(broker, acks, ...values) {
    const { status, body } = await produce(this.replica(broker), values, `acks=${acks}&timeout-ms=60000`);
    this.token = body.token ?? "";
    this.note(`produce acks=${acks} at broker ${broker} → ${status} ${body.error ?? `offset ${body.offset}`}`);
  }

  /** @param {number} broker @param {string} query @param {string} expected the values, or the error */
  async read(broker, query, expected) {
    /** @type {Relayed} */
    const { status, body } = await act("read", { ...this.replica(broker), query });
    const result = body.error ?? `[${body.records?.map((record) => record.value?.trim()).join(", ")}]`;
    this.report(`read ${query.replace(/(token=.{6}).{44}/, "$1…")} at broker ${broker} → ${status}`, result, expected);
  }

  /** @param {number} broker @param {number} ahead of the current leader epoch @param {string} expected */
  async probe(broker, ahead, expected) {
    const epoch = ((await this.partition())?.facts.leaderEpoch ?? 0) + ahead;
    const { result } = await act("probe-epoch", { ...this.replica(broker), epoch });
    this.report(`OffsetForLeaderEpoch with epoch ${epoch} at broker ${broker} →`, result, expected);
  }

  /** @param {string} request @param {string} result @param {string} expected */
  report(request, result, expected) {
    this.note(`${request} ${result}`);
    if (result !== expected) throw new Error(`Expected ${expected}, but got ${result}.`);
  }

  /** @param {number} broker @param {{hw: number, leo: number}} offsets */
  expect(broker, { hw, leo }) {
    return this.until(
      `HW ${hw} and LEO ${leo} on broker ${broker}`,
      (partition) =>
        partition?.replicas[broker]?.highWatermark === hw && partition.replicas[broker].logEndOffset === leo,
    );
  }

  /** @param {number} leader @param {...number} followers the rest of the ISR */
  expectIsr(leader, ...followers) {
    const isr = [leader, ...followers].sort().join();
    return this.until(
      `leader ${leader} with ISR ${isr}`,
      (partition) =>
        partition?.replicas[leader]?.leader &&
        partition.facts.leader === leader &&
        partition.facts.isr.sort().join() === isr,
    );
  }

  async partition() {
    return (await fetchState({ topic: TOPIC })).cluster.partitions.at(0);
  }

  /** @param {string} what @param {(partition: Partition | undefined) => unknown} condition */
  async until(what, condition) {
    const deadline = Date.now() + TIMEOUT_MS;
    while (!condition(await this.partition())) {
      if (this.ended || Date.now() > deadline) throw new Error(`Timed out waiting for ${what}.`);
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
  }
}
