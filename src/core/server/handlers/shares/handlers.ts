import type { Handler } from "../../front/handler.ts";
import { shareAcknowledge, shareFetch } from "./share-fetch.ts";
import { shareGroupDescribe, shareGroupHeartbeat } from "./share-group.ts";
import { alterShareGroupOffsets, deleteShareGroupOffsets, describeShareGroupOffsets } from "./share-offsets.ts";
import { SHARE_STATE_HANDLERS } from "./share-state.ts";

/** The handlers for share groups, in one list so that the page's worker can leave them out. */
export const SHARE_HANDLERS: readonly Handler[] = [
  shareGroupHeartbeat,
  shareGroupDescribe,
  shareFetch,
  shareAcknowledge,
  describeShareGroupOffsets,
  alterShareGroupOffsets,
  deleteShareGroupOffsets,
  ...SHARE_STATE_HANDLERS,
];
