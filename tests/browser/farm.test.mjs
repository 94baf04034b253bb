// The farm's page keeps its world, meets a friend's, and loads a save.

import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Host, Story, chromium, cleanUp, isNear, showsPixel, until } from "./lab.mjs";

after(cleanUp);

const SAVE = [32, 507];
const LOAD = [80, 507];
const plot = (number) => [22 + 86 * number, 82];

async function click({ page }, [x, y]) {
    await page.mouse.move(x, y);
    await sleep(300);
    await page.mouse.click(x, y, { delay: 100 });
}

function shows({ page, logs }, number, content) {
    const color = { soil: [92, 66, 44], crop: [168, 128, 16] }[content];
    const farm = { page, picture: () => logs.join("\n") };
    return showsPixel(farm, `${content} on plot ${number}`, plot(number), isNear(color));
}

async function plant(farm, number) {
    await shows(farm, number, "soil");
    await click(farm, plot(number));
    await shows(farm, number, "crop");
}

test("two friends farm on different evenings, meet, and return to a save", async () => {
    const host = await Host.start();
    const browsers = { ada: await chromium(), bob: await chromium() };
    let ada = await Story.open(browsers.ada, host.url, "farm/");
    const hash = await until("the link", () => ada.page.evaluate(() => location.hash.length > 1 && location.hash));
    const open = (name) => Story.open(browsers[name], host.url, `farm/${hash}`);
    await plant(ada, 0);
    let bob = await open("bob");
    await shows(bob, 0, "crop");
    // A newcomer can show the farm before its store records that it is a member. Only a member can play alone later.
    await plant(bob, 3);
    await bob.page.close();

    await plant(ada, 1);
    await click(ada, SAVE);
    await until("the save", () => ada.page.evaluate(() => localStorage.getItem("farm.save")));
    await ada.page.close();

    bob = await open("bob");
    await shows(bob, 0, "crop");
    await plant(bob, 2);
    ada = await open("ada");
    await shows(ada, 2, "crop");
    await shows(bob, 1, "crop");

    await click(ada, LOAD);
    await shows(bob, 2, "soil");
    await shows(bob, 1, "crop");
});
