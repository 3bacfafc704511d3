// Runs the tests of all files named SUBJECT.test.js. They export `tests`, and `longTests`, by title.
import { readFileSync, readdirSync } from "node:fs";
import { Fixture } from "./fixture.js";

/** Ends a test that hangs in a call, which no condition's limit covers. */
const TIMEOUT = 600_000;

const words = process.argv.slice(2).filter((word) => !["--long", "--webkit"].includes(word));
const isLong = process.argv.includes("--long");
const folder = new URL("..", import.meta.url);
const leftOut = process.env.MESH_QUICK ? readFileSync(new URL("../../slow.txt", folder), "utf8").split("\n") : [];
let [count, failed] = [0, 0];

for (const file of readdirSync(folder)
    .filter((name) => name.endsWith(".test.js"))
    .sort()) {
    const { tests = {}, longTests = {} } = await import(new URL(file, folder));
    for (const [title, test] of Object.entries(isLong ? longTests : tests)) {
        const name = `${file.replace(".test.js", "")}: ${title}`;
        if (leftOut.includes(name)) continue;
        if (words.length > 0 && !words.some((word) => name.includes(word))) continue;
        const [fixture, start] = [new Fixture(), Date.now()];
        const timeout = new Promise((_, reject) => setTimeout(() => reject(new Error("the test hangs")), TIMEOUT));
        fixture.prefersWebKit = process.argv.includes("--webkit");
        count += 1;
        try {
            await Promise.race([Promise.resolve(test(fixture)).then(() => fixture.checkPages()), timeout]);
            console.log(`ok      ${name} (${((Date.now() - start) / 1000).toFixed(1)} s)`);
        } catch (error) {
            failed += 1;
            console.log(`FAILED  ${name}\n${error.stack}\n${error.cause?.stack ?? ""}\n${await fixture.describe()}`);
        }
        await fixture.close();
    }
}
console.log(count > 0 ? `${count - failed} of ${count} tests passed` : `no test matches ${words.join(" or ")}`);
process.exit(failed > 0 || count === 0 ? 1 : 0);
