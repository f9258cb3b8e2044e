// Lists the risks that are not findings, and the limits of a run.

import { risksOf } from "../../admin/clients/client-risks.ts";
import { counted } from "../../core/base/text.ts";
import type { Input } from "../ledger.ts";
import type { Trial } from "../trial/trial.ts";
import { adviceFor } from "./advice.ts";

export function notesOf(trial: Trial): string[] {
  const { traffic, options, output, proxies } = trial;
  const { nameOf, scenarios } = options;
  return [
    ...risksOf(traffic.settings, options.transactionalInput === true).map(({ message }) => message),
    traffic.hasNewGroups && `The program used ${traffic.groups.size} different group ids.`,
    traffic.startsAtLatest &&
      'A new group starts at the end of the input, so it skips the records that are older than its first start. It also loses those that it has not handled if it crashes before a partition\'s first commit, which was not tested. Start at "earliest".',
    ...patternNotes(trial),
    spreadNote(trial),
    orderNote(trial),
    options.aggregate === true &&
      "The state was compared with that of a run without faults. A record that does not change the state can be lost unnoticed.",
    output.hold === undefined &&
      proxies.length === 0 &&
      scenarios.includes("kill-after-commit") &&
      `Writes to ${output.label} cannot be held, so kill-after-commit can miss a commit that runs ahead of a fast handler.${options.hasStore ? ` ${nameOf("dependency")} can hold them if the store is a server, but not if it is a file.` : ""}`,
    (scenarios.includes("dependency-down") || scenarios.includes("write-fails")) &&
      `Each outage of a dependency lasted about ${options.outageMs / 1000} s. If the program gives up on a record after a longer time, raise ${nameOf("outageMs")} above it.`,
    scenarios.includes("long-outage") &&
      `Not tried: brokers that stay silent for more than ${options.brokerOutageMs / 1000} s. If the program or its producer gives up later, raise ${nameOf("outageMs")} above that.`,
    scenarios.includes("rolling-deploy") && "Not tried: more than two instances, or two versions of the program.",
  ].filter((note) => note !== false);
}

function patternNotes({ ledger, records }: Trial): (string | false)[] {
  const inputs = ledger.inputsOf("baseline");
  const isFiltered = (input: Input): boolean => ledger.expectedOf(input) === 0;
  const filtered = inputs.filter(isFiltered);
  const examples = new Map<string, string>();
  for (const { id, topic } of filtered) {
    const { value } = records.recordOf(id);
    examples.set(`${topic} ${value.replace(/\d+/g, "")}`, topic === "" ? value : `${value} in "${topic}"`);
  }
  const [least, most] = [Math.min(...ledger.pattern.filter(Boolean)), Math.max(...ledger.pattern)];
  return [
    filtered.length > 0 &&
      `Without any fault, ${filtered.length} of ${counted(inputs.length)} had no output, such as ${[...examples.values()].join(" and ")}. Records like these were taken to be filtered out, and were not checked.`,
    most > 1 && `Each input has ${least === most ? "" : `${least} to `}${most} outputs.`,
  ];
}

/** Describes a key whose records went to several partitions of the output topic. */
function spreadNote(trial: Trial): string | false {
  const { ledger, options, output } = trial;
  if (options.outputTopic === null) return false;
  const inputKeys = new Map(ledger.inputs.map(({ id, key }) => [id, key]));
  const partitions = new Map<string, number | null>();
  for (const { ids, key, partition, isDeadLetter } of ledger.written) {
    const name = key ?? inputKeys.get(ids[0]);
    if (isDeadLetter || !name) continue;
    const lane = `${key === null} ${name}`;
    if (partitions.has(lane) && partitions.get(lane) !== partition) {
      const subject = key === null ? `The outputs have no key, so those of the input key` : "Records with the key";
      return `${subject} ${JSON.stringify(name)} went to several partitions of ${output.label}. Readers can get them out of order, and their order was not checked. ${adviceFor("hash-keys", trial)}`;
    }
    partitions.set(lane, partition);
  }
  return false;
}

function orderNote({ ledger, options, traffic }: Trial): string | false {
  const keys = new Set(ledger.inputs.map(({ key }) => key));
  const reason =
    (options.endpoint !== null && "the requests are concurrent") ||
    (traffic.isShareConsumer && "a share group does not keep it") ||
    (ledger.written.some(({ partition }) => partition === null) && "a query may return its rows in any order") ||
    (keys.size > 1 && keys.size === ledger.inputs.length && `no ${options.nameOf("key")} repeats`);
  return reason !== false && !options.aggregate && `Order was not checked, because ${reason}.`;
}
