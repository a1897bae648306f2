// Each partition's replicas as bars on a shared offset scale.

import { act, produce } from "./api.js";
import { badge, button, bytes, h, number, set, toast } from "./dom.js";
import { link } from "./router.js";
import { pager } from "./widgets.js";

/** A log of up to this many offsets is drawn with one cell for each. */
const MAX_CELLS = 48;
const MIN_CELLS = 8;
const UPLOAD_OVERDUE_MS = 300_000;
const STALLED_MS = 2000;
/** A follower of a busy partition is always a little behind. The brokers call it lagging above this. */
const LAGGING_MS = 1000;

/** @param {State} state */
export const partitionBars = (state) => [
  h(
    "p.legend",
    h("span", h("i.committed"), "Committed, up to the high watermark (HW)"),
    h("span", h("i.uncommitted"), "Stored, up to the log end offset (LEO)"),
  ),
  h("div.partitions", ...state.cluster.partitions.map((partition) => article(partition, state))),
  pager(state.cluster, "partitions"),
];

/** @param {Partition} partition @param {number} broker */
const address = ({ topic, facts }, broker) => ({ topic, partition: facts.partition, broker });

/** @param {Partition} partition @param {State} state */
function article(partition, state) {
  const { name, topic, facts, replicas } = partition;
  const leader = replicas[facts.leader]?.leader;
  const controllable = state.controls === "enabled";
  const heading = h(
    "div.row",
    h(
      "div.actions",
      h("h3", link(name, ["topics", topic, "details"])),
      h("small", `epoch ${facts.leaderEpoch} · ISR ${facts.isr.join(", ") || "empty"}`),
      facts.leader < 0 && badge("No leader", "bad"),
      facts.leader >= 0 && !partition.served && badge("Leader not serving", "bad"),
      leader?.underMinIsr && badge("Under min ISR", "bad"),
      leader && leader.stalledMs > STALLED_MS && badge(`HW stalled ${Math.round(leader.stalledMs / 1000)} s`, "warn"),
    ),
    ...(controllable ? ["1", "all"] : []).map((acks) =>
      button(`Produce acks=${acks}`, () => produceOne(partition, acks), { about: `to ${name}`, disabled: !leader }),
    ),
    set(link("Records", ["topics", topic], { partition: facts.partition }), {
      "aria-label": `Records of ${name}`,
    }),
  );
  const rows = [...facts.replicas]
    .sort((a, b) => a - b)
    .map((broker) =>
      h(
        "div.replica",
        h("div.actions", `Broker ${broker}`, role(partition, broker)),
        log(partition, broker),
        controllable && controls(partition, broker),
      ),
    );
  return set(h("article.partition", heading, tiers(replicas[facts.leader]), ...rows), { "data-key": name });
}

/** Where the records of a tiered partition are. @param {Replica | undefined} leader */
function tiers(leader) {
  if (!leader?.remote) return null;
  const { remoteBytes, lagBytes, overdueMs, problem } = leader.remote;
  return h(
    "div.actions",
    h("small", `${bytes(leader.sizeBytes)} local · ${bytes(remoteBytes)} in the bucket · ${bytes(lagBytes)} to upload`),
    overdueMs >= UPLOAD_OVERDUE_MS && badge(`Upload overdue ${Math.round(overdueMs / 60_000)} min`, "warn"),
    problem && h("small.warn", problem),
  );
}

/** The bar shows only the local log. @param {Replica} replica */
function start({ logStartOffset, remote }) {
  return remote
    ? `start ${number(remote.startOffset)} · local ${number(logStartOffset)}`
    : `start ${number(logStartOffset)}`;
}

/** @param {Partition} partition @param {string} acks */
async function produceOne(partition, acks) {
  const { body } = await produce(
    address(partition, partition.facts.leader),
    [`Hello at ${new Date().toISOString()}`],
    `acks=${acks}&timeout-ms=3000`,
  );
  toast(body.error ? `${body.error}: ${body.message}` : `Acknowledged at offset ${body.offset}.`);
}

/** @param {Partition} partition @param {number} broker */
function role({ facts }, broker) {
  if (broker === facts.leader) return badge("Leader", "accent");
  return facts.isr.includes(broker) ? badge("In ISR", "muted") : badge("Out of ISR", "warn");
}

/** @param {Partition} partition @param {number} broker */
function log({ facts, replicas }, broker) {
  const own = replicas[broker];
  const seen = replicas[facts.leader]?.leader?.followers.find((follower) => follower.brokerId === broker);
  const offsets = own
    ? `${start(own)} · HW ${number(own.highWatermark)} · LEO ${number(own.logEndOffset)}`
    : "No report";
  const lag =
    seen &&
    seen.lagOffsets > 0 &&
    `lag ${seen.logEndOffset < 0 ? "≥ " : ""}${number(seen.lagOffsets)} · ${bytes(seen.lagBytes)} · ${number(seen.lagMs / 1000)} s`;
  return h(
    "div.log",
    own ? bar(own, Object.values(replicas)) : h("div.bar"),
    h(
      "div.row",
      h("small", offsets, own?.held && " · held"),
      lag && h(seen.lagMs > LAGGING_MS ? "small.warn" : "small", lag),
    ),
  );
}

/** @param {Replica} replica @param {Replica[]} all */
function bar({ logStartOffset, highWatermark, logEndOffset }, all) {
  const first = Math.min(...all.map((one) => one.logStartOffset));
  const span = Math.max(MIN_CELLS, ...all.map((one) => one.logEndOffset - first));
  /** @param {number} offsets */
  const percent = (offsets) => `${(100 * offsets) / span}%`;
  /** @param {string} kind @param {number} from @param {number} to */
  const range = (kind, from, to) =>
    set(h(`i.${kind}`), {
      style: `left:${percent(from - first)};width:${percent(to - from)};min-width:${to > from ? 3 : 0}px`,
    });
  return h(
    "div.bar",
    range("committed", logStartOffset, highWatermark),
    range("uncommitted", highWatermark, logEndOffset),
    set(h("i.watermark"), { style: `left:${percent(highWatermark - first)}` }),
    span <= MAX_CELLS && set(h("i.cells"), { style: `background-size:${percent(1)}` }),
  );
}

/** @param {Partition} partition @param {number} broker */
function controls(partition, broker) {
  const replica = partition.replicas[broker];
  if (!replica || broker === partition.facts.leader) return h("div.actions");
  /** @param {string} action */
  const control = (action, disabled = false) =>
    button(action, () => act(action.toLowerCase(), address(partition, broker)), {
      about: `broker ${broker} of ${partition.name}`,
      disabled,
    });
  return h(
    "div.actions",
    control(replica.held ? "Release" : "Hold"),
    control("Step", !replica.held),
    control("Elect", !partition.facts.isr.includes(broker)),
  );
}
