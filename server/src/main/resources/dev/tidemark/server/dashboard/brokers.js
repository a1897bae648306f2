// A broker's state and address.

import { act } from "./api.js";
import { badge, button, h, number, set } from "./dom.js";

const STATES = {
  SERVING: ["Serving", "good"],
  NO_LEASE: ["No lease", "bad"],
  NOT_RESPONDING: ["Not responding", "bad"],
  FENCED: ["Fenced", "bad"],
  OLDER_RELEASE: ["Older release", "muted"],
};

/** @param {Broker} broker */
export const isUp = ({ state, confirmed }) => confirmed > 0 || STATES[state][1] !== "bad";

/** @param {Broker} broker @param {State} state */
export function brokerCard({ id, state, address, rack, leaders, confirmed }, { controls, cluster }) {
  const [text, tone] = confirmed > 0 ? [`No lease, serves ${number(confirmed)}`, "warn"] : STATES[state];
  const isLocal = id === cluster.brokerId;
  const action = state === "FENCED" || state === "NOT_RESPONDING" ? "Restart" : "Kill";
  const details = [address, rack && `rack ${rack}`, `leads ${number(leaders)}`].filter(Boolean).join(" · ");
  const content = h(
    "div.row",
    h("div", h("h2", `Broker ${id} `, isLocal && h("small", "serves this page")), h("small", details)),
    badge(text, tone),
    controls === "enabled" &&
      !isLocal &&
      button(action, () => act(action.toLowerCase(), { broker: id }), { about: `broker ${id}` }),
  );
  return set(h("div.card", content), { "data-key": `broker-${id}` });
}
