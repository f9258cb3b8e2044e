import { coordinatorRecord } from "./coordinator-record.ts";
import { TransactionLogKey, TransactionLogValue } from "./transaction-records/00-transaction-log.ts";

/** The types of records in `__transaction_state`. */
export const TransactionRecords = {
  TransactionLog: coordinatorRecord(0, "TransactionLog", TransactionLogKey, TransactionLogValue),
} as const;
