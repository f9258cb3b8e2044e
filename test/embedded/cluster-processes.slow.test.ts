import { clusterTests } from "../support/embedded-cluster.ts";

clusterTests("processes");
