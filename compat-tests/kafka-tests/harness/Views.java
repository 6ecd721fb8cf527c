package pyralog;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import javassist.ClassPool;
import javassist.CtClass;
import javassist.CtField;
import javassist.CtMethod;
import javassist.CtNewConstructor;
import javassist.CtNewMethod;
import javassist.util.proxy.ProxyFactory;
import javassist.util.proxy.ProxyObject;
import org.objenesis.ObjenesisStd;

/**
 * Lets one of our objects, a view, stand in for an object of Kafka's broker. Each call goes to the view's method with
 * the same name and number of parameters. If there is none, the test fails at once.
 */
public final class Views {
    private static final ObjenesisStd INSTANCES = new ObjenesisStd();

    /** Not an exception, which many tests would retry until their timeout. */
    static final class InternalsUnavailable extends Error {
        InternalsUnavailable(String method) {
            super(method);
        }
    }

    /** Writes substitutes for classes of Kafka into the folder that the argument names. */
    public static void main(String[] args) throws Exception {
        writeSubstitute("kafka.server.BrokerServer", BrokerView.class, args[0]);
        writeSubstitute("kafka.server.ControllerServer", ControllerView.class, args[0]);
        Fixtures.writeClasses(args[0]);
        // Each Connect worker would scan all jars, only to check that the manifests list the same plugins.
        var pool = new ClassPool(true);
        String scanners = "org.apache.kafka.connect.runtime.isolation.";
        pool.makeClass(scanners + "ReflectionScanner", pool.get(scanners + "ServiceLoaderScanner")).writeFile(args[0]);
    }

    private static void writeSubstitute(String name, Class<?> view, String folder) throws Exception {
        CtClass original = new ClassPool(true).get(name);
        CtClass type = new ClassPool(true).makeClass(name);
        type.setInterfaces(original.getInterfaces());
        type.addField(CtField.make("private Object view;", type));
        CtClass[] parameters = original.getConstructors()[0].getParameterTypes();
        type.addConstructor(CtNewConstructor.make(parameters, null, "view = new " + view.getName() + "($$);", type));
        for (CtMethod method : original.getDeclaredMethods()) {
            if (Modifier.isStatic(method.getModifiers()) || !Modifier.isPublic(method.getModifiers())) continue;
            String body = "return ($r) pyralog.Views.call(view, $class, \"" + method.getName() + "\", $args, $type);";
            type.addMethod(CtNewMethod.make(
                method.getReturnType(), method.getName(), method.getParameterTypes(), null, body, type));
        }
        type.writeFile(folder);
    }

    static <T> T as(Class<T> type, Object view) {
        var factory = new ProxyFactory();
        if (type.isInterface()) factory.setInterfaces(new Class<?>[] {type});
        else factory.setSuperclass(type);
        factory.setFilter(method -> method.getDeclaringClass() != Object.class);
        var proxy = (ProxyObject) INSTANCES.newInstance(factory.createClass());
        proxy.setHandler(
            (self, method, original, args) -> call(view, type, method.getName(), args, method.getReturnType()));
        return type.cast(proxy);
    }

    /** A result that does not have the expected type is itself a view. */
    public static Object call(Object view, Class<?> type, String name, Object[] args, Class<?> expected)
        throws Throwable {
        for (Method method : view.getClass().getMethods()) {
            if (!method.getName().equals(name) || method.getParameterCount() != args.length) continue;
            try {
                Object result = method.invoke(view, args);
                boolean isPlain = result == null || expected.isPrimitive() || expected.isInstance(result);
                return isPlain ? result : as(expected, result);
            } catch (InvocationTargetException error) {
                throw error.getCause();
            }
        }
        throw new InternalsUnavailable(type.getSimpleName() + "." + name);
    }
}
