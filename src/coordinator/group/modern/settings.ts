/** Per-group settings that the broker sends to members, such as the session timeout. */
import { ResourceType } from '../../../config/config-entry';
import { groupConfigValue } from '../../../config/group-config';
import { integerValue } from '../../../config/keys';
import { configsOf } from '../../../metadata/image';
import type { GroupContext } from '../context';

/**
 * The group's own value of a numeric setting, else the broker's. The value is clamped to the broker's bounds,
 * which may have been tightened since it was set.
 *
 * @param name  The group-level name, such as `consumer.session.timeout.ms`.
 */
export function groupSetting(
  { config, image }: Pick<GroupContext, 'config' | 'image'>,
  groupId: string,
  name: string,
): number {
  const own = configsOf(image(), ResourceType.group, groupId);
  const value = Number(groupConfigValue(name, own, config));
  if (!own.has(name)) return value;
  const dot = name.indexOf('.');
  // The bounds of `streams.num.standby.replicas` are named without `num`.
  const rest = name.slice(dot).replace(/^\.num\./, '.');
  const bound = (which: 'min' | 'max', otherwise: number): number => {
    const limit = config.value(`group.${name.slice(0, dot)}.${which}${rest}`);
    return limit === null ? otherwise : integerValue(limit);
  };
  return Math.min(Math.max(value, bound('min', value)), bound('max', value));
}
