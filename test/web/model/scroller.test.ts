import t from 'tap';
import { Scroller } from '../../../src/web/model/scroller.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';

/** The list stands at 1,000, and the user has just scrolled to 900. */
function scrolling() {
  const clock = new VirtualClock();
  const box = { scrollTop: 0, space: 0 };
  let last = { top: 0, above: 0, isAtEnd: false };
  const scroller = new Scroller(clock, () => place(last.top, last.above));
  function place(top: number, above: number, isAtEnd = false) {
    last = { top, above, isAtEnd };
    scroller.place(box, last, (space) => Object.assign(box, { space }));
    return box;
  }
  function scroll(scrollTop: number): number | null {
    box.scrollTop = scrollTop;
    return scroller.read(box);
  }
  place(1_000, 600);
  scroll(900);
  return { clock, box, place, scroll };
}

t.test('scroller: corrections leave `scrollTop` alone until the scroll has ended', async (t) => {
  const { clock, box, place, scroll } = scrolling();
  t.same(place(930, 500), { scrollTop: 900, space: 470 }, 'a row above is 30 higher than estimated');
  await clock.advance(150);
  t.equal(scroll(800), 830);
  t.same(place(3_830, 3_400), { scrollTop: 800, space: 370 }, 'older messages are added');
  await clock.advance(150);
  t.equal(box.scrollTop, 800);
  await clock.advance(50);
  t.same(box, { scrollTop: 3_830, space: 3_400 });
  t.equal(scroll(3_830), null, 'its own change is no scroll');
  t.same(place(3_850, 3_400), { scrollTop: 3_850, space: 3_400 }, 'at rest');
});

t.test('scroller: at the ends it corrects at once', async (t) => {
  t.same(scrolling().place(2_000, 1_000), { scrollTop: 2_000, space: 1_000 }, 'the space is used up');
  t.same(scrolling().place(300, 0), { scrollTop: 300, space: 0 }, 'no gap above the first row');
  t.same(scrolling().place(930, 500, true), { scrollTop: 930, space: 500 }, 'the newest message');
});
