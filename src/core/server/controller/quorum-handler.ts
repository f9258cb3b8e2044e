import type { Api } from "../../protocol/apis.js";
import type { Handler } from "../front/handler.js";

/** Returns the handler of an API that the quorum itself serves. */
export function servedByQuorum(api: Api): Handler {
  return { api, isQuorumApi: true, onController: (request, scope) => scope.raft.handle(request) };
}
