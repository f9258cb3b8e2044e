// The rights that each command needs. docs/rights.md is generated from this list, and the tests run commands as a user
// who has only these rights. No command imports it.

import { onCluster, onGroup, onTopic, onTransactionalId, type Right } from "../../admin/access/rights.ts";

export interface CommandRights {
  /** Commands without `holdfast`, followed by the option or resource that changes their rights, if any. */
  readonly commands: readonly string[];
  readonly required: readonly Right[];
  /** Rights without which the command succeeds, but shows less. */
  readonly optional: readonly Right[];
}

/** The name in a right on the resource that the command line names. */
export const NAMED = "NAME";

type Operation = Right["operation"];

const topic = (operation: Operation): Right => onTopic(operation, NAMED);
const group = (operation: Operation): Right => onGroup(operation, NAMED);
const transactionalId = (operation: Operation): Right => onTransactionalId(operation, NAMED);
const allTopics = (operation: Operation): Right => onTopic(operation, "*");

function declare(commands: string[], required: Right[], optional: Right[] = []): CommandRights {
  return { commands, required, optional };
}

export const COMMAND_RIGHTS: readonly CommandRights[] = [
  declare(["status"], [], [onCluster("describe"), topic("describe")]),
  declare(["recover"], [onCluster("describe")], [topic("describe")]),
  declare(["topic list"], [], [topic("describe")]),
  declare(["topic describe"], [topic("describe")]),
  declare(["topic create"], [topic("create")], [topic("describe")]),
  declare(["topic alter --partitions"], [topic("alter")]),
  declare(["topic delete", "topic delete-records"], [topic("delete")]),
  declare(["topic elect", "topic reassign", "topic reassign --cancel"], [onCluster("alter"), topic("describe")]),
  declare(["broker list"], [onCluster("describe"), allTopics("describe")]),
  declare(
    ["broker moves"],
    [onCluster("describe")],
    [onCluster("describe-configs"), topic("describe"), topic("describe-configs")],
  ),
  declare(["broker balance", "broker unregister"], [onCluster("alter"), allTopics("describe")]),
  declare(["broker drain"], [onCluster("alter"), onCluster("alter-configs"), allTopics("describe")]),
  declare(["produce"], [topic("write")]),
  declare(["produce --transactional-id"], [topic("write"), transactionalId("write")]),
  declare(["consume"], [topic("read")]),
  declare(["trace"], [topic("read")], [group("describe")]),
  declare(["why"], [topic("describe"), group("describe")], [topic("read"), transactionalId("describe")]),
  declare(["consume --group", "consume --share", "group create", "group reset"], [topic("read"), group("read")]),
  declare(["group list"], [], [group("describe")]),
  declare(["group describe", "group export"], [group("describe")], [topic("describe")]),
  declare(["group delete"], [group("delete")]),
  declare(["group delete --topic"], [topic("read"), group("delete")]),
  declare(["group prune"], [onCluster("describe"), group("delete")]),
  declare(["transaction list"], [], [topic("read"), transactionalId("describe")]),
  declare(["transaction describe"], [transactionalId("describe")], [topic("read")]),
  declare(["transaction abort"], [onCluster("alter"), topic("read"), onTransactionalId("describe", "*")]),
  declare(["transaction prune"], [onCluster("alter")]),
  declare(["config describe topic/…"], [topic("describe-configs")]),
  declare(
    ["config alter topic/…", "config delete topic/…", "topic alter --config", "topic protect", "topic unprotect"],
    [topic("alter-configs")],
  ),
  declare(["config describe group/…"], [group("describe-configs")]),
  declare(["config alter group/…", "config delete group/…", "group alter"], [group("alter-configs")]),
  declare(["config list"], [onCluster("describe-configs")], [topic("describe")]),
  declare(["config describe broker", "quota list"], [onCluster("describe-configs")]),
  declare(["config alter broker", "config delete broker", "quota set", "quota delete"], [onCluster("alter-configs")]),
  declare(["acl list", "user list"], [onCluster("describe")]),
  declare(["acl create", "acl delete", "user create", "user delete"], [onCluster("alter")]),
  declare(["undo list"], [], [topic("describe")]),
  declare(["undo restore"], [topic("read"), topic("delete"), topic("create")]),
  declare(["undo copies"], [onCluster("describe")]),
  declare(["undo purge", "undo erase"], [topic("delete")]),
  declare(
    ["retention show"],
    [onCluster("describe"), onCluster("describe-configs"), allTopics("describe-configs")],
    [allTopics("describe")],
  ),
  declare(["retention hold"], [onCluster("describe"), onCluster("alter-configs")]),
  declare(
    ["retention release"],
    [onCluster("describe"), onCluster("alter-configs"), allTopics("describe"), allTopics("describe-configs")],
  ),
  declare(
    ["backup create", "backup run"],
    [onCluster("cluster-action"), allTopics("read")],
    [onCluster("alter-configs")],
  ),
];
