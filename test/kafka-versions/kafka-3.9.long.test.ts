import { releaseTests } from "./release-tests.ts";

releaseTests("3.9");
