// The guided tours. A step's text is shown once the brokers have done what it describes.

/** The bytes that a batch adds to one value of a few hundred bytes. */
const BATCH_OVERHEAD = 70;

/** @param {number} write MB/s @param {number} apply MB/s @param {number} outage seconds */
function catchUp(write, apply, outage) {
  const backlog = write * outage;
  return `${backlog} MB / (${apply} − ${write}) MB/s → ${apply > write ? `${backlog / (apply - write)} s` : "never"}`;
}

/** @type {Tour[]} */
export const TOURS = [
  {
    title: "The lost tail",
    replicas: 2,
    steps: [
      {
        action: 'Hold broker 3 and produce "safe" with acks=all',
        async run(stage) {
          await stage.do("hold", 3);
          stage.write(2, "all", "safe").catch((error) => stage.note(error.message));
          await stage.expect(2, { hw: 0, leo: 1 });
          await stage.read(2, "consistency=eventual&offset=0", "[]");
        },
        text: "The leader has the record (LEO 1), but the HW is 0. A consumer sees nothing, and the producer waits, here for up to a minute.",
      },
      {
        action: "Step one fetch",
        async run(stage) {
          await stage.do("step", 3);
          await stage.expect(3, { hw: 0, leo: 1 });
          await stage.expect(2, { hw: 0, leo: 1 });
        },
        text: "Both replicas have it now, yet the HW is still 0: the leader does not know that its response arrived.",
      },
      {
        action: "Step another fetch",
        async run(stage) {
          await stage.do("step", 3);
          await stage.expect(2, { hw: 1, leo: 1 });
          await stage.expect(3, { hw: 1, leo: 1 });
        },
        text: "The follower asked for offset 1, which proves that it has offset 0. The HW moved to 1, which is what acks=all waits for.",
      },
      {
        action: 'Produce "at-risk" with acks=1',
        async run(stage) {
          await stage.write(2, "1", "at-risk");
          await stage.read(2, "consistency=eventual&offset=0", "[safe]");
        },
        text: "It was acknowledged at once. But only the leader has it, and consumers cannot see it.",
      },
      {
        action: "Kill the leader",
        async run(stage) {
          await stage.do("kill", 2);
          await stage.expectIsr(3);
          await stage.read(3, "consistency=eventual&offset=0", "[safe]");
        },
        text: "Broker 3 leads. The committed record survived; the acknowledged acks=1 record did not.",
      },
      {
        action: "Restart broker 2",
        async run(stage) {
          await stage.do("restart", 2);
          await stage.expectIsr(3, 2);
          await stage.expect(2, { hw: 1, leo: 1 });
        },
        text: "Broker 2 truncated offset 1 and rejoined. It keeps the record as a lost tail: see the page Lost tails, or run tidemark lost-tail list.",
      },
    ],
  },
  {
    title: "Failover and truncation",
    replicas: 3,
    steps: [
      {
        action: "Produce a to e, with slow followers",
        async run(stage) {
          await stage.write(2, "all", "a", "b", "c");
          await stage.do("hold", 1, 3);
          await stage.write(2, "1", "d");
          await stage.do("step", 3);
          await stage.write(2, "1", "e");
          await stage.expect(2, { hw: 3, leo: 5 });
          await stage.expect(3, { hw: 3, leo: 4 });
        },
        text: "The leader has five records, broker 3 has four and broker 1 has three. All are in the ISR, so the HW is 3.",
      },
      {
        action: "Kill the leader, then produce x",
        async run(stage) {
          await stage.do("kill", 2);
          await stage.expectIsr(3, 1);
          await stage.do("pause-lag-check", 3);
          await stage.write(3, "1", "x");
          await stage.expect(3, { hw: 3, leo: 5 });
        },
        text: "Broker 3 leads in a new epoch and put x at offset 4, where the dead broker has e.",
      },
      {
        action: "Release broker 1",
        async run(stage) {
          await stage.do("release", 1);
          await stage.expect(3, { hw: 5, leo: 5 });
        },
        text: "The HW is 5 without broker 2. Record d survived, although the old leader never committed it.",
      },
      {
        action: "Restart broker 2",
        async run(stage) {
          await stage.do("restart", 2);
          await stage.expect(2, { hw: 5, leo: 5 });
          await stage.read(2, "consistency=eventual&offset=0", "[a, b, c, d, x]");
        },
        text: "Broker 2 learned that epoch 0 ended at offset 4, truncated e and fetched x. Both logs had five records, so only epochs could tell them apart.",
      },
    ],
  },
  {
    title: "How the HW travels",
    replicas: 3,
    steps: [
      {
        action: "Commit 100 records, hold broker 3, produce 5",
        async run(stage) {
          await stage.write(2, "all", ...Array(100).fill("old"));
          await stage.expect(3, { hw: 100, leo: 100 });
          await stage.do("hold", 3);
          await stage.write(2, "1", ...Array(5).fill("new"));
          await stage.expect(2, { hw: 100, leo: 105 });
        },
        text: "The leader's LEO is 105. Broker 3 keeps the HW at 100.",
      },
      {
        action: "Step fetch 1",
        async run(stage) {
          await stage.do("step", 3);
          await stage.expect(3, { hw: 100, leo: 105 });
        },
        text: "Broker 3 asked for offset 100, and got five records and HW 100. Its own HW is min(105, 100).",
      },
      {
        action: "Step fetch 2",
        async run(stage) {
          await stage.do("step", 3);
          await stage.expect(3, { hw: 105, leo: 105 });
        },
        text: "It asked for offset 105, so the leader's HW became 105 and came back in the response: one round trip after the records.",
      },
      {
        action: "Produce and resume the lag check (up to 45 s)",
        async run(stage) {
          await stage.do("resume-lag-check", 2);
          await stage.write(2, "1", "last");
          await stage.expectIsr(2, 1);
          await stage.expect(2, { hw: 106, leo: 106 });
        },
        text: "After replica.lag.time.max.ms, broker 3 left the ISR and no longer holds back the HW.",
      },
    ],
  },
  {
    title: "Joining the ISR",
    replicas: 3,
    steps: [
      {
        action: "Hold broker 3 until it leaves the ISR (up to 45 s)",
        async run(stage) {
          await stage.do("hold", 3);
          await stage.do("resume-lag-check", 2);
          await stage.write(2, "1", "a");
          await stage.expectIsr(2, 1);
          await stage.do("pause-lag-check", 2);
        },
        text: "To come back, a follower must meet three conditions.",
      },
      {
        action: "Let it fetch, one record behind",
        async run(stage) {
          await stage.do("step", 3);
          await stage.write(2, "all", "b");
          await stage.do("step", 3);
          await stage.expect(3, { hw: 2, leo: 2 });
          await stage.expectIsr(2, 1);
        },
        text: "First, it must reach the HW. Its last fetch reported offset 1 while the HW was 2, so it stays out, however fast it is.",
      },
      {
        action: "Fail over with an uncommitted record",
        async run(stage) {
          await stage.do("hold", 1);
          await stage.write(2, "1", "c");
          await stage.do("step", 1);
          await stage.do("kill", 2);
          await stage.expectIsr(1);
          await stage.do("step", 3);
          await stage.expect(3, { hw: 2, leo: 3 });
          await stage.expectIsr(1);
        },
        text: "Second, it must reach the start of the leader's epoch. It reported offset 2, which is the HW, but the new epoch starts at 3.",
      },
      {
        action: "Release broker 3",
        async run(stage) {
          await stage.do("release", 3);
          await stage.expectIsr(1, 3);
        },
        text: "Broker 3 is in. Broker 2 has every record too, but third, the broker must be unfenced and fetch under its current registration.",
      },
      {
        action: "Restart broker 2",
        async run(stage) {
          await stage.do("restart", 2);
          await stage.expectIsr(1, 2, 3);
        },
        text: "Broker 2 registered again, fetched and joined.",
      },
    ],
  },
  {
    title: "A batch above the budget",
    replicas: 2,
    steps: [
      {
        action: "Produce batches of 900, 300 and 300 bytes",
        async run(stage) {
          for (const size of [900, 300, 300])
            await stage.write(2, "all", `${size} bytes`.padEnd(size - BATCH_OVERHEAD));
        },
        text: "A reader now asks for at most 500 bytes at a time.",
      },
      {
        action: "Read from offset 0",
        async run(stage) {
          await stage.read(2, "consistency=eventual&offset=0&max-bytes=500", "[900 bytes]");
        },
        text: "The first batch comes whole, although it is too large. Otherwise the reader could never get past it.",
      },
      {
        action: "Read from offset 1",
        async run(stage) {
          await stage.read(2, "consistency=eventual&offset=1&max-bytes=500", "[300 bytes]");
        },
        text: "One batch fits. A second would make 600 bytes, and batches are never cut.",
      },
    ],
  },
  {
    title: "Fencing",
    replicas: 3,
    steps: [
      {
        action: "Elect broker 3",
        async run(stage) {
          await stage.probe(2, 0, "NONE");
          await stage.do("elect", 3);
          await stage.expectIsr(3, 1, 2);
        },
        text: "Every change of leader raises the epoch. Requests carry the epoch that their sender knows.",
      },
      {
        action: "Send an older epoch",
        async run(stage) {
          await stage.probe(3, -1, "FENCED_LEADER_EPOCH");
        },
        text: "The sender has missed an election. Its request is rejected and changes nothing.",
      },
      {
        action: "Send a newer epoch",
        async run(stage) {
          await stage.probe(3, 1, "UNKNOWN_LEADER_EPOCH");
        },
        text: "Here the receiver may be the one that is behind. A produce carries no epoch; the leader's lease protects it instead.",
      },
    ],
  },
  {
    title: "Catch-up time",
    replicas: 0,
    steps: [
      {
        action: "Apply at 50 MB/s",
        async run(stage) {
          stage.note(catchUp(20, 50, 600));
        },
        text: "The backlog is the write rate times the outage. It shrinks only by what the follower applies beyond new writes.",
      },
      {
        action: "Apply at 25 MB/s",
        async run(stage) {
          stage.note(catchUp(20, 25, 600));
        },
        text: "At half the speed, it takes six times as long.",
      },
      {
        action: "Apply at 20 MB/s",
        async run(stage) {
          stage.note(catchUp(20, 20, 600));
        },
        text: "Without headroom it never catches up. Run tidemark catch-up for your own rates, or for live ones.",
      },
    ],
  },
  {
    title: "Reading with a token",
    replicas: 3,
    steps: [
      {
        action: "Write, then read at a follower that is behind",
        async run(stage) {
          await stage.do("hold", 3);
          await stage.write(2, "1", "mine");
          await stage.do("step", 3);
          await stage.read(3, "consistency=eventual", "[]");
        },
        text: "The write returned a token: its partition, epoch and offset. A read without it misses your own write.",
      },
      {
        action: "Read there with the token",
        async run(stage) {
          await stage.read(3, `token=${stage.token}`, "NOT_LEADER_OR_FOLLOWER");
        },
        text: "The follower waited 50 ms, then redirected to the leader. It never returns less than the token.",
      },
      {
        action: "Release the follower and read again",
        async run(stage) {
          await stage.do("release", 3);
          await stage.expect(3, { hw: 1, leo: 1 });
          await stage.read(3, `token=${stage.token}`, "[mine]");
        },
        text: "Now the follower serves the read itself.",
      },
      {
        action: "Lose an acks=1 write in a failover",
        async run(stage) {
          await stage.do("hold", 1, 3);
          await stage.write(2, "1", "lost");
          await stage.do("kill", 2);
          await stage.expectIsr(3, 1);
          await stage.read(3, `token=${stage.token}`, "POSITION_LOST");
        },
        text: "The token's epoch ended before its record was copied. The reader is told so, instead of getting older data.",
      },
    ],
  },
];
