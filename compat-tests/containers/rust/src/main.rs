//! Starts the image with the Kafka module of Testcontainers, prints its port, and keeps it until standard input ends.
use std::{env, error::Error, io};

use testcontainers_modules::kafka::apache::{KAFKA_PORT, Kafka};
use testcontainers_modules::testcontainers::bollard::models::PortBinding;
use testcontainers_modules::testcontainers::{ImageExt, runners::SyncRunner};

fn main() -> Result<(), Box<dyn Error>> {
    let image = env::args().nth(1).ok_or("expected an image")?;
    let (name, tag) = image.rsplit_once(':').ok_or("expected NAME:TAG")?;
    let container = Kafka::default()
        .with_name(name)
        .with_tag(tag)
        // podman 4 reports no address for a port that is published on all of them, and the library then ignores the port.
        .with_host_config_modifier(|config| {
            let binding = PortBinding {
                host_ip: Some("127.0.0.1".into()),
                host_port: None,
            };
            config.publish_all_ports = Some(false);
            config.port_bindings = Some([(KAFKA_PORT.to_string(), Some(vec![binding]))].into());
        })
        .start()?;
    println!("{}", container.get_host_port_ipv4(KAFKA_PORT)?);
    io::read_to_string(io::stdin())?;
    Ok(())
}
