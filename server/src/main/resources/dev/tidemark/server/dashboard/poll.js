// Repeats requests, but only while the page is open and visible.

/** A poll costs the brokers more in a larger cluster, so the interval grows with each so many partitions. */
const PARTITIONS_PER_STEP = 1000;
const MAX_STEPS = 5;

/** @param {number} intervalMs @param {number} partitions */
export const paced = (intervalMs, partitions) =>
  intervalMs * Math.min(MAX_STEPS, Math.max(1, Math.round(partitions / PARTITIONS_PER_STEP)));

/**
 * Runs a task now, after each interval, and on a "refresh" event, but never twice at the same time.
 * @param {AbortSignal} signal
 * @param {() => Promise<number>} task shows its own errors, and returns the next interval in ms, or Infinity
 */
export async function poll(signal, task) {
  let wake = () => {};
  addEventListener("refresh", () => wake(), { signal });
  document.addEventListener("visibilitychange", () => wake(), { signal });
  while (!signal.aborted) {
    const due = new Promise((resolve) => {
      wake = () => resolve(null);
    });
    const intervalMs = document.hidden ? Infinity : await task();
    const timer = intervalMs < Infinity ? setTimeout(wake, intervalMs) : 0;
    await due;
    clearTimeout(timer);
  }
}
