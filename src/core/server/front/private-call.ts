import type { Apis } from "../../protocol/apis.ts";
import type { OWN_REQUEST_FIELDS } from "../../protocol/describe-cluster-fields.ts";
import type { Input } from "../../protocol/schema.ts";
import type { Request } from "./request.ts";
import type { BrokerScope, ControllerScope } from "./scope.ts";

export type PrivateRequest = Request<typeof Apis.DescribeCluster>;
export type PrivateResponse = Input<typeof Apis.DescribeCluster.response>;
export type PrivateField = keyof typeof OWN_REQUEST_FIELDS;

/** A request for one of the operations in `handlers/private-operations.ts`. */
export interface PrivateCall<S, F extends PrivateField> {
  readonly request: PrivateRequest;
  /** Value of the field that selects the operation. */
  readonly order: NonNullable<PrivateRequest["body"][F]>;
  readonly scope: S;
}

export type BrokerCall<F extends PrivateField> = PrivateCall<BrokerScope, F>;
export type ControllerCall<F extends PrivateField = PrivateField> = PrivateCall<ControllerScope, F>;

/** Writes a result of the operation to the audit log. `prefix` comes before the operation's description. */
export type Audit = (errorCode: number, prefix?: string) => void;
