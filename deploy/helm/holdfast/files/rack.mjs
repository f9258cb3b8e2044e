// Saves a label of the pod's machine for start.sh, because Kubernetes passes no such label to a pod.
import { writeFileSync } from "node:fs";
import { request } from "./kubernetes.mjs";

const { NODE_NAME, TOPOLOGY_KEY = "" } = process.env;
const rack = (await request("GET", `/api/v1/nodes/${NODE_NAME}`))?.metadata.labels[TOPOLOGY_KEY];
if (rack) writeFileSync("/run/holdfast/rack", rack);
else {
  console.error(`The node ${NODE_NAME} has no label ${TOPOLOGY_KEY}. Add it, or change rack.topologyKey.`);
  process.exitCode = 2;
}
