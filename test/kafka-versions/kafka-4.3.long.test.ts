import { releaseTests } from "./release-tests.ts";

releaseTests("4.3");
