// Measures what monitoring costs with 2,000 partitions of three replicas, and prints each target as PASS or FAIL.
//
//   NODE_PATH=.ci/tools/node_modules node bench/monitoring.cjs OLDER_DISTRIBUTION [DISTRIBUTION] [PAIRS]
//
// It runs `tidemark dev`, so CPU and memory are those of all three brokers. Needs Linux, Chromium, .ci/install-tools
// and `mvn -B package`. Exits with 1 if a target is missed.

const assert = require("node:assert/strict");
const { execFileSync, spawn } = require("node:child_process");
const { once } = require("node:events");
const fs = require("node:fs");
const { tmpdir } = require("node:os");
const { setTimeout: sleep } = require("node:timers/promises");
const { withPage } = require("../server/src/test/browser/browser.cjs");

const PARTITIONS = 2000;
const SCRAPES = 15;
const SETTLE_MS = 3000;
const CPU_SECONDS = 30;

const [older, current = `${__dirname}/../server/target/dist`, pairs = "3"] = process.argv.slice(2);
if (!older || !(Number(pairs) >= 1)) {
  console.error("Usage: monitoring.cjs OLDER_DISTRIBUTION [DISTRIBUTION] [PAIRS]");
  process.exit(2);
}
const root = fs.mkdtempSync(`${tmpdir()}/tidemark-monitoring-`);

/** @typedef {{pid: number, startMs: number, output(): string, run(...args: string[]): void}} Cluster */

/** @param {number} side 0 for the older distribution @param {(cluster: Cluster) => Promise<void>} use */
async function withCluster(side, use) {
  const launcher = `${[older, current][side]}/bin/tidemark`;
  const began = performance.now();
  const child = spawn(launcher, ["dev", "--port", "0", "--data-dir", `${root}/${side}`]);
  const exited = once(child, "exit");
  let output = "";
  const ready = new Promise((resolve) => {
    for (const stream of [child.stdout, child.stderr]) {
      stream.on("data", (text) => {
        output += text;
        const address = /ready at (\S+), /.exec(output)?.[1];
        if (address) resolve(address);
      });
    }
  });
  try {
    const address = await Promise.race([ready, exited.then(() => null)]);
    assert(address && child.pid, output);
    await use({
      pid: child.pid,
      startMs: performance.now() - began,
      output: () => output,
      run: (...args) => execFileSync(launcher, [...args, "--bootstrap-server", address]),
    });
  } finally {
    child.kill();
    await exited;
  }
}

/** @param {number[]} values */
const median = (values) => values.toSorted((a, b) => a - b)[values.length >> 1];

/** @param {string} name @param {number} value @param {number} limit @param {string} detail */
function report(name, value, limit, detail) {
  console.log(`${value < limit ? "PASS" : "FAIL"}  ${name}: ${value.toFixed(2)}, target under ${limit} (${detail})`);
  if (!(value < limit)) process.exitCode = 1;
}

async function compareStarts() {
  /** @type {Record<string, number[][]>} */
  const figures = { "startup ms": [[], []], "idle RSS MiB": [[], []] };
  for (let pair = 0; pair < Number(pairs); pair++) {
    for (const side of pair % 2 ? [1, 0] : [0, 1]) {
      await withCluster(side, async ({ pid, startMs }) => {
        await sleep(SETTLE_MS);
        const rssKib = /VmRSS:\s*(\d+)/.exec(fs.readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
        figures["startup ms"][side].push(Math.round(startMs));
        figures["idle RSS MiB"][side].push(Math.round(Number(rssKib) / 1024));
      });
    }
  }
  for (const [name, [before, now]] of Object.entries(figures)) {
    report(`${name}, ratio of medians`, median(now) / median(before), 1.1, `before ${before}; now ${now}`);
  }
}

/** Linux counts CPU time in hundredths of a second, so ticks per second are percent. @param {number} pid */
async function cpuPercent(pid) {
  const ticks = () => {
    const fields = fs.readFileSync(`/proc/${pid}/stat`, "utf8").split(" ");
    return Number(fields[13]) + Number(fields[14]);
  };
  await sleep(SETTLE_MS);
  const before = ticks();
  await sleep(CPU_SECONDS * 1000);
  return (ticks() - before) / CPU_SECONDS;
}

/** @param {string} base @param {number} pid */
async function measureDashboard(base, pid) {
  let open = 0;
  await withPage(`${base}/livez`, async (page) => {
    await sleep(SETTLE_MS);
    await page.goto(`${base}/dashboard/`, { waitUntil: "commit" });
    const drawn = await page.waitForFunction(() => document.querySelector(".watermark") && performance.now());
    report("first paint with replica bars, ms", Number(await drawn.jsonValue()), 1000, "first visit since the start");
    open = await cpuPercent(pid);
  });
  const closed = await cpuPercent(pid);
  report(
    "open dashboard, % of a core in the brokers",
    open - closed,
    3,
    `open ${open.toFixed(2)}; closed ${closed.toFixed(2)}`,
  );
}

/** @param {string} base */
async function measureScrapes(base) {
  const times = [];
  let text = "";
  for (let i = 0; i < SCRAPES; i++) {
    const began = performance.now();
    text = await (await fetch(`${base}/metrics`)).text();
    times.push(Math.round(performance.now() - began));
    assert.equal(text.match(/^tidemark_partition_high_watermark.*"wide"/gm)?.length, PARTITIONS);
    await sleep(200);
  }
  report("scrape, median ms", median(times), 200, `${text.split("\n").length} lines; ${times}`);
}

async function main() {
  for (const side of [0, 1]) {
    await withCluster(side, async ({ run }) => run("topic", "create", "wide", "--partitions", `${PARTITIONS}`));
  }
  await compareStarts();
  await withCluster(1, async ({ pid, output, run }) => {
    run("group", "reset-offsets", "readers", "--topic", "wide", "--to", "earliest");
    await sleep(SETTLE_MS);
    const base = /HTTP API: +(\S+)/.exec(output())?.[1];
    assert(base, output());
    await measureDashboard(base, pid);
    await measureScrapes(base);
  });
}

main().finally(() => fs.rmSync(root, { recursive: true }));
