import { dataFaultTests } from "../support/embedded-data-faults.js";

dataFaultTests("in-process");
