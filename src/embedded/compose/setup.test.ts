import assert from "node:assert/strict";
import { test } from "node:test";
import { servicesOf } from "./services.ts";
import { readSetup, Setup } from "./setup.ts";
import { expandWord, splitCommands, splitWords } from "./shell-words.ts";

const CREATE = "kafka-topics.sh --bootstrap-server $BROKER --create --topic";

function read(script: string): { setup: Setup; topics: string; notes: string } {
  const init = {
    image: "apache/kafka",
    command: ["bash", "-e", "./init"],
    working_dir: "/a",
    configs: [{ source: "init", target: "/a/init" }],
  };
  const [service] = servicesOf({ services: { init }, names: [], configs: { init: { content: script } }, secrets: {} });
  const setup = new Setup(1);
  const notes = readSetup(service, false, () => setup).join("\n");
  return { setup, notes, topics: setup.topics.map(({ name, partitions }) => `${name}:${partitions ?? ""}`).join(" ") };
}

test("plain variables, loops and shells are followed without a note", () => {
  for (const [script, topics] of [
    [`SHAPE="--partitions 4"; ${CREATE} a $SHAPE > /dev/null 2>&1 || true`, "a:4"],
    [`export ALL='a b'\nfor t in $ALL; do for s in x y; do ${CREATE} "\${t}.$s"; done; done`, "a.x: a.y: b.x: b.y:"],
    [`until kafka-topics --list; do sleep 1; done; sh -c '${CREATE} a --partitions \${N:-2}' # ${CREATE} b`, "a:2"],
    [`cat <<END\n${CREATE} b\nEND\nOUT=$(${CREATE} a)`, "a:"],
    [`kafka-topics --delete --topic a; (${CREATE} a) & ${CREATE} b; kafka-topics --delete --topic b`, "a:"],
    [`${CREATE} a || exit 1; ${CREATE} b; exit 0; ${CREATE} c`, "a: b:"],
    ["./wait-for-it.sh a:1 -- timeout 5 rpk topic create a b -p 3 -X brokers=panda:9092", "a:3 b:3"],
  ]) {
    const result = read(script);
    assert.deepEqual([result.topics, result.notes], [topics, ""], script);
  }
});

test("whatever is not understood is named, and creates no topic", () => {
  for (const [script, note] of [
    [`${CREATE} a $SHAPE`, /what \$SHAPE is/],
    [`${CREATE} a --partition 3`, /the word --partition is not understood/],
    [`${CREATE} a --replication-factor 3`, /needs 3 brokers/],
    [`for t in $(cat list); do ${CREATE} $t; done`, /what \$t is/],
    [`N=1; if [ -f x ]; then N=2; fi; ${CREATE} a --partitions $N`, /what \$N is/],
    [`make() { ${CREATE} $1; }\nmake a`, /what \$1 is.*\n.*not run: `make a`/],
    ["echo a | kafka-console-producer --topic a", /not run: `kafka-console-producer/],
    ["echo a=b >> /etc/kafka/server.properties", /it writes/],
    ["/other.sh --password hidden", /not run: `\/other.sh --password …`/],
    ["./init", /more than 20000 commands or 20 levels/],
  ] as const) {
    const { topics, notes } = read(script);
    assert.match(notes, note);
    assert.equal(topics, "", script);
  }
});

test("a command under a condition is applied with a note", () => {
  for (const script of [
    `if [ -f x ]; then ${CREATE} a; fi`,
    `[ -f x ] && ${CREATE} a`,
    `main() {\n${CREATE} a\n}`,
    `f() { ${CREATE} a; }`,
  ])
    assert.match(read(`${script}\n${CREATE} b`).notes, /^init: applied without checking .* a`\.$/);
});

test("users, ACLs and configs are taken from Kafka's tools", () => {
  const { setup } = read(`kafka-storage format --add-scram 'SCRAM-SHA-256=[name=a,password="b"]'
kafka-configs --zookeeper zk:2181 --alter --add-config 'SCRAM-SHA-512=[password=d]' --entity-type users --entity-name c
rpk security user create e -p f
kafka-acls --bootstrap-server=kafka:9092 --command-config /admin --add --topic '*'`);
  assert.equal([...setup.users].join(" "), "a,b c,d e,f");
  assert.deepEqual(setup.tools, [{ service: "init", words: ["kafka-acls", "--add", "--topic", "*"] }]);
});

test("a user keeps a different password for each mechanism", () => {
  const { setup } = read(
    "kafka-configs --alter --user a --add-config SCRAM-SHA-256=[password=b],SCRAM-SHA-512=[password=c]",
  );
  assert.deepEqual([setup.users.get("a"), setup.tools[0].words.at(-1)], ["b", "SCRAM-SHA-512=[password=c]"]);
});

test("every short text survives quoting, and is read as a script without an error", () => {
  const pieces = [..."'\"\\$({};\n<", " ", "for a in b", "done", "a="];
  for (let seed = 1; seed < 1500; seed++) {
    const digits = [...((seed * 2_654_435_761) % 2 ** 32).toString(pieces.length)];
    const text = digits.map((digit) => pieces[Number.parseInt(digit, pieces.length)]).join("");
    const quoted = `'${text.replaceAll("'", "'\\''")}'`;
    assert.deepEqual(splitWords(quoted), [text]);
    assert.deepEqual(expandWord(splitCommands(quoted)[0].words[0], {}), [text]);
    assert.equal(read(text).topics, "");
  }
});
