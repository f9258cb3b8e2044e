import { fatal } from "../../base/containment.ts";
import type { Api } from "../../protocol/apis.ts";
import { ProtocolError } from "../../protocol/protocol-error.ts";
import type { Handler } from "../front/handler.ts";

/** Returns the handler of an API that the quorum itself serves. */
export function servedByQuorum(api: Api): Handler {
  return {
    api,
    isQuorumApi: true,
    onController(request, scope) {
      try {
        scope.raft.handle(request);
      } catch (error) {
        if (error instanceof ProtocolError) throw error;
        throw fatal(error, {
          job: `${api.name} request of the quorum`,
          detail: `from ${request.connection.remoteAddress}`,
        });
      }
    },
  };
}
