import { messageOf } from "../../../runtime/failure.ts";
import type { FlowRequest, FlowResponse } from "../../flow/view.ts";
import { FlowWorld } from "./world.ts";

/** Returns the function that handles the requests of the chapter's page. Time passes only on request. */
export function createFlowResponder(): (request: FlowRequest) => FlowResponse {
  let world: FlowWorld | null = null;
  return (request) => {
    try {
      if ("open" in request) world = new FlowWorld(request.open);
      else if ("move" in request) world?.play(request.move);
      else world?.advance(request.ticks);
      return world?.view() ?? { error: "No cluster is open yet." };
    } catch (error) {
      return { error: `The simulated cluster cannot continue: ${messageOf(error)}` };
    }
  };
}
