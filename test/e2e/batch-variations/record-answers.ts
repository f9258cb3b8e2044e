// Renews Apache Kafka's answers, which needs Java: node test/e2e/batch-variations/record-answers.ts

import { writeFileSync } from "node:fs";
import { ANSWERS_FILE, askBroker, digestOf, type RecordedAnswers } from "./answers.ts";
import { variations } from "./variations.ts";

const all = variations();
const marks = (await askBroker("kafka", all)).map((isAcknowledged) => (isAcknowledged ? "+" : "-"));
const recorded: RecordedAnswers = { digest: digestOf(all), answers: marks.join("").match(/.{1,100}/g) ?? [] };
writeFileSync(ANSWERS_FILE, `${JSON.stringify(recorded, null, 2)}\n`);
