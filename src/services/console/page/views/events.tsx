import type { EventKind } from '../../server/api';
import { linkHere, parameter, replace } from '../core/router';
import { useCall } from '../core/use-call';
import { FilterBox, Select, Toggle } from '../ui/controls';
import { Header, Scroller } from '../ui/layout';
import { Await } from '../ui/states';
import { EVENT_NAMES, NOTABLE_KINDS, Timeline } from '../ui/timeline';

const LIMIT = 500;

export function AllEvents() {
  const kind = parameter('kind');
  const loaded = useCall(
    'events',
    {
      limit: LIMIT,
      text: parameter('q'),
      onlyProblems: parameter('problems') !== '',
      ...(kind === 'all' ? {} : { kinds: kind === '' ? NOTABLE_KINDS : [kind as EventKind] }),
    },
    3000,
  );
  return (
    <>
      <Header title="Events" />
      <div class="toolbar">
        <FilterBox label="Filter events" />
        <Select
          label="Kind"
          value={kind}
          options={[['', 'All but leader changes'], ['all', 'All kinds'], ...Object.entries(EVENT_NAMES)]}
          onChange={(chosen) => replace(linkHere({ kind: chosen }))}
        />
        <Toggle name="problems" label="Only warnings and errors" />
      </div>
      <Await of={loaded}>
        {({ events }) => (
          <Scroller label="Events">
            <div class="card">
              <Timeline events={events} about={{}} empty="No such event among the recent ones." />
            </div>
            {events.length === LIMIT && (
              <p class="muted">Only the last {LIMIT} are shown. A filter also finds older ones.</p>
            )}
          </Scroller>
        )}
      </Await>
    </>
  );
}
