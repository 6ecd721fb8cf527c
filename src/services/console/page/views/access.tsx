import { route } from '../core/router';
import { Header, Tabs } from '../ui/layout';
import { AccessCheck, Acls } from './access-acls';
import { Quotas, Users } from './access-users';

const TABS = { ACLs: Acls, Check: AccessCheck, Users, Quotas };

export function Access() {
  const [shown, View] = Object.entries(TABS).find(
    ([title]) => title.toLowerCase() === route.value.path[1],
  ) ?? ['ACLs', Acls];
  return (
    <>
      <Header title="Access">
        <Tabs label="Access" path={['access']} titles={Object.keys(TABS)} shown={shown} />
      </Header>
      <View />
    </>
  );
}
