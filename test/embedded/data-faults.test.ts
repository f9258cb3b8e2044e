import { dataFaultTests } from "../support/embedded-data-faults.ts";

dataFaultTests("in-process");
