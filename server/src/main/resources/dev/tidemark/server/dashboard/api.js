// Requests to the broker that served this page.

/** Moves the token that `tidemark dev` printed out of the address bar. */
export function devToken() {
  const given = /^#token=([\w-]+)$/.exec(location.hash);
  if (given) {
    sessionStorage.setItem("token", given[1]);
    history.replaceState(null, "", location.pathname);
  }
  return sessionStorage.getItem("token") ?? "";
}

/** @param {string} path @param {Query} query @param {RequestInit} options */
export async function request(path, query = {}, options = {}) {
  const search = new URLSearchParams(Object.entries(query).map(([name, value]) => [name, String(value)]));
  const response = await fetch(`${path}?${search}`, {
    signal: AbortSignal.timeout(15_000),
    ...options,
    headers: { "Tidemark-Dev-Token": devToken(), ...options.headers },
  }).catch(() => {
    throw new Error("The broker does not respond.");
  });
  const body = await response.json().catch(() => {
    throw new Error(`A proxy responded with status ${response.status}.`);
  });
  if (!response.ok) throw new Error(body.message);
  return body;
}

/** @param {Query} query @returns {Promise<State>} */
export const fetchState = (query) => request("api/state", query);

/**
 * Runs an action of the development cluster, and has the page show its effect.
 * @param {string} action @param {Query} query @param {RequestInit} options
 */
export async function act(action, query = {}, options = {}) {
  const result = await request(`api/dev/${action}`, query, { method: "POST", signal: null, ...options });
  dispatchEvent(new Event("refresh"));
  return result;
}

/** @param {Query} replica @param {string[]} values @param {string} query @returns {Promise<Relayed>} */
export const produce = (replica, values, query) =>
  act("produce", { ...replica, query }, { body: JSON.stringify({ records: values.map((value) => ({ value })) }) });
