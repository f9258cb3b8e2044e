import { deleteTopics as decide } from "../../metadata/controller/topics.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode, errorMessage } from "../../protocol/errors.ts";
import { handledByController } from "../controller/controller-decision.ts";
import { restrictDeletion } from "./authorized-topics.ts";

/** First version whose clients support TOPIC_DELETION_DISABLED. */
const DISABLED_ERROR_FROM = 3;

/**
 * DeleteTopics (key 20): deletes topics. As in Apache Kafka, only the controller's
 * `delete.topic.enable` applies, not that of the brokers.
 */
export const deleteTopics = handledByController(Apis.DeleteTopics, decide, {
  isSplittable: true,
  expiresImmediately: true,
  quotaErrorFrom: 5,
  restrict: restrictDeletion,
  disabledError({ version }, { config }) {
    if (config.boolean("delete.topic.enable")) return null;
    const { INVALID_REQUEST, TOPIC_DELETION_DISABLED } = ErrorCode;
    const code = version < DISABLED_ERROR_FROM ? INVALID_REQUEST : TOPIC_DELETION_DISABLED;
    return { code, message: errorMessage(TOPIC_DELETION_DISABLED) };
  },
});
