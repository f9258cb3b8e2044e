import type { Handler } from "../../front/handler.js";
import { shareAcknowledge, shareFetch } from "./share-fetch.js";
import { shareGroupDescribe, shareGroupHeartbeat } from "./share-group.js";
import { alterShareGroupOffsets, deleteShareGroupOffsets, describeShareGroupOffsets } from "./share-offsets.js";
import { SHARE_STATE_HANDLERS } from "./share-state.js";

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
