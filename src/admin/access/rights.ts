// Turns the brokers' authorization errors, which name only a resource type, into errors that name
// the missing right.

import { ErrorCode, type ErrorName, errorName } from "../../core/protocol/errors.ts";
import { Failure } from "../../runtime/failure.ts";
import type { OPERATIONS } from "./acl-operations.ts";

type Operation = keyof typeof OPERATIONS;

/** An operation on a resource, which an ACL can allow. */
export interface Right {
  readonly operation: Operation;
  readonly type: keyof typeof DENIALS;
  /** Name of the resource; "*" for all resources of the type, and null if the name is unknown. */
  readonly name: string | null;
}

const DENIALS = {
  cluster: ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  topic: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  group: ErrorCode.GROUP_AUTHORIZATION_FAILED,
  "transactional-id": ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
} as const;

export const onCluster = (operation: Operation): Right => ({ operation, type: "cluster", name: null });
export const onTopic = (operation: Operation, name: string | null): Right => ({ operation, type: "topic", name });
export const onGroup = (operation: Operation, name: string): Right => ({ operation, type: "group", name });
export const onTransactionalId = (operation: Operation, name: string): Right => ({
  operation,
  type: "transactional-id",
  name,
});

/** Thrown if the brokers deny a request. Retrying does not help. */
export class DeniedFailure extends Failure {
  /** Description of what failed, with which the message begins. */
  readonly what: string;
  readonly right: Right;
  readonly errorCode: number;

  constructor(what: string, right: Right, errorCode: number = DENIALS[right.type]) {
    super(
      `${what}: this user lacks ${rightText(right)} (${errorName(errorCode)}).`,
      `An administrator can grant it: \`${grantCommand(right)}\``,
    );
    this.code = errorName(errorCode) as ErrorName;
    this.what = what;
    this.right = right;
    this.errorCode = errorCode;
  }
}

/** Returns whether an error reports a missing right, even if it does not name the right. */
export function isDenial(error: unknown): error is Failure {
  return error instanceof Failure && error.code.endsWith("_AUTHORIZATION_FAILED");
}

/** Returns the right in `needs` that the error code reports as missing, if any. */
export function deniedRight(errorCode: number, needs: readonly Right[]): Right | undefined {
  return needs.find(({ type }) => DENIALS[type] === errorCode);
}

/**
 * Runs `work`, which requires `needs`. Most operations first look up their resource, so a user
 * without any right is denied Describe. The error then names the right in `needs` instead, because
 * Read, Write, Delete and Alter all include Describe, and AlterConfigs includes DescribeConfigs.
 */
export async function needing<R>(needs: readonly Right[], work: () => Promise<R>): Promise<R> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof DeniedFailure) || !error.right.operation.startsWith("describe")) throw error;
    const isOnConfigs = ({ operation }: Right): boolean => operation.endsWith("-configs");
    const needed = needs.find(
      (each) =>
        each.type === error.right.type &&
        each.name === error.right.name &&
        isOnConfigs(each) === isOnConfigs(error.right),
    );
    throw needed === undefined ? error : new DeniedFailure(error.what, needed, error.errorCode);
  }
}

/** Formats an operation, as in "DescribeConfigs". */
export function operationText(operation: Operation): string {
  return operation.replace(/(?:^|-)(\w)/g, (_, letter: string) => letter.toUpperCase());
}

/** Formats a right, as in "DescribeConfigs on topic orders". */
export function rightText({ operation, type, name }: Right): string {
  const verb = operationText(operation);
  const noun = type.replace("-", " ");
  if (type === "cluster") return `${verb} on the cluster`;
  if (name === null) return `${verb} on one of its ${noun}s`;
  return name === "*" ? `${verb} on all ${noun}s` : `${verb} on ${noun} ${name}`;
}

export function grantCommand({ operation, type, name }: Right): string {
  const word = name ?? "NAME";
  const quoted = /^[\w.-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
  const resource = type === "cluster" ? "--on-cluster" : `--${type} ${quoted}`;
  return `holdfast acl create --principal User:NAME --operation ${operation} ${resource}`;
}
