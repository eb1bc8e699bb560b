// Joins the records of a bake's targets into one model. No DOM.
/** @import { Build } from "./api.js" */
/** @import { Span, Stage } from "./records.js" */
import { readStream } from "./api.js";
import { BuildModel } from "./model.js";

/** A browser makes no more requests to one host at once. */
const READERS = 6;

/** @type {(build: Build) => string} */
export const targetOf = (build) => build.targets?.[0] ?? "";

export class Bake {
    /** @type {Map<string, {model: BuildModel, isComplete: boolean}>} By build. */
    #records = new Map();
    /** @type {Map<string, {build: Build, stage: Stage}>} By the key in the joined model: the stage as its record has it. */
    sources = new Map();

    /** @type {(builds: Build[], signal: AbortSignal) => Promise<void>} */
    async read(builds, signal) {
        const open = builds.filter((build) => !this.#records.get(build.id)?.isComplete).values();
        const readers = Array.from({ length: READERS }, async () => {
            for (const build of open) {
                const record = this.#records.get(build.id) ?? { model: new BuildModel(), isComplete: false };
                this.#records.set(build.id, record);
                await readStream(build, "stages", record.model, signal);
                record.model.refresh(build);
                record.isComplete = !["running", "lost"].includes(build.outcome);
            }
        });
        // All end before a retry begins, which would read the same bytes again.
        for (const result of await Promise.allSettled(readers)) if (result.status === "rejected") throw result.reason;
    }

    /** @type {(builds: Build[], joined: BuildModel) => void} */
    join(builds, joined) {
        for (const map of [joined.stages, joined.images, this.sources]) map.clear();
        const spans = new Map(builds.map((build) => [targetOf(build), this.#add(build, joined)]));
        for (const build of builds) {
            const linked = (build.needs ?? []).flatMap((name) => spans.get(name) ?? []);
            const last = linked.sort((left, right) => left.end - right.end).at(-1);
            for (const span of spans.get(targetOf(build)) ?? [])
                if (last && !span.predecessor && last.start <= span.start)
                    Object.assign(span, { predecessor: last.stage, followsPublication: last.isPublication });
        }
    }

    /**
     * The target's name replaces that of its image, which other targets may have too.
     * @type {(build: Build, joined: BuildModel) => Span[]}
     */
    #add(build, joined) {
        const [target, shift, model] = [targetOf(build), build.startMilliseconds ?? 0, this.#records.get(build.id)?.model];
        if (!model) return [];
        /** @type {(name: string) => string} */
        const rename = (name) => name.replace(/^[^/ ]+(?=\/| \[)/, () => target);
        joined.images.set(target, { name: target, needs: build.needs ?? [] });
        return [...model.stages.values()].flatMap((stage) => {
            const key = rename(stage.key);
            const spans = stage.spans.map((span) => ({
                ...span,
                stage: key,
                outcome: span.outcome === "open" && !model.isRunning ? "interrupted" : span.outcome,
                predecessor: rename(span.predecessor),
                start: span.start + shift,
                end: span.end + shift,
            }));
            const missReason = stage.missReason.endsWith(" was rebuilt") ? rename(stage.missReason) : stage.missReason;
            const [name, state] = [rename(stage.name), model.stateOf(stage)];
            joined.stages.set(key, { ...stage, key, name, state, missReason, spans, target });
            this.sources.set(key, { build, stage });
            return spans;
        });
    }
}
