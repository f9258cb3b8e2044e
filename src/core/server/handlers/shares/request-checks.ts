import { Rejection } from "../../../groups/modern/rejection.ts";
import { ErrorCode } from "../../../protocol/errors.ts";

const MAX_MEMBER_ID_LENGTH = 36;

export const DISABLED: Rejection = new Rejection(
  ErrorCode.UNSUPPORTED_VERSION,
  "Share groups are not enabled. Upgrade the feature share.version to 1.",
);

export function memberIdRejection(memberId: string | null): Rejection | null {
  const length = memberId?.length ?? 0;
  if (length > 0 && length <= MAX_MEMBER_ID_LENGTH) return null;
  const message = `The member id has ${length} characters, but must have 1 to ${MAX_MEMBER_ID_LENGTH}.`;
  return new Rejection(ErrorCode.INVALID_REQUEST, message);
}
