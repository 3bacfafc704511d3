import { stepsOf, unescaped } from "./generations.js";
import { isFlag, isMark } from "./guesses.js";
import { field, isBlank, isSame } from "./merge.js";
import { decodeValue, define, isPlainObject } from "./values.js";

/**
 * Returns the losing values by their keys, with the fields of each object put together again.
 * @param {import("./resolver.js").Loss[]} losses
 */
export function losingValues(losses) {
    /** @type {Map<string, { lost?: import("./values.js").Value, isDefault: boolean }>} */
    const values = new Map();
    for (const { entry, depth } of losses) {
        const bytes = entry.kind === "intent" ? entry.intended : entry.bytes;
        const value = bytes && decodeValue(bytes);
        const isDefault = entry.kind === "guess" && (entry.isSample || isBlank(value));
        const isStructure = (bytes && (isFlag(bytes) || isMark(bytes))) || (entry.kind !== "edit" && isSame(value, {}));
        if (isStructure || (isDefault && isSame(value, []))) continue;
        const names = stepsOf(entry.key).map(({ name }) => name);
        const key = names.slice(0, depth).join("/");
        const loss = values.get(key) ?? { isDefault };
        values.set(key, loss);
        loss.isDefault &&= isDefault;
        let [parent, name] = [loss, "lost"];
        for (const inner of names.slice(depth)) {
            parent = isPlainObject(field(parent, name)) ? field(parent, name) : define(parent, name, {});
            name = unescaped(inner);
        }
        define(parent, name, value);
    }
    return values;
}
