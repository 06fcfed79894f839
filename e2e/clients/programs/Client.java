// The JDBC client. Package fleet describes its arguments and output.

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.SQLException;

public class Client {
    static void tune(HikariConfig config) {
        // manual: begin
        config.addDataSourceProperty("connectTimeout", "1000");
        config.addDataSourceProperty("socketTimeout", "3000");
        config.setValidationTimeout(250);
        // manual: end
    }

    public static void main(String[] args) throws SQLException, InterruptedException {
        var config = new HikariConfig();
        config.setJdbcUrl("jdbc:mariadb://" + System.getenv("DB_HOST") + "/app");
        config.setUsername(System.getenv("DB_USER"));
        config.setPassword(System.getenv("DB_PASSWORD"));
        if (!System.getenv("DB_CA").isEmpty()) {
            config.addDataSourceProperty("useSsl", "true");
            config.addDataSourceProperty("serverSslCert", System.getenv("DB_CA"));
        }
        if (args[0].equals("tuned")) {
            tune(config);
        }
        var pool = new HikariDataSource(config);
        try (var connection = pool.getConnection()) {
            System.out.printf("driver MariaDB Connector/J %s, HikariCP %s, Java %d%n",
                connection.getMetaData().getDriverVersion(), System.getProperty("hikari.version"), Runtime.version().feature());
        }
        while (pool.getHikariPoolMXBean().getIdleConnections() < pool.getMaximumPoolSize()) {
            Thread.sleep(50);
        }
        System.out.println("connections " + pool.getMaximumPoolSize());
        for (long id = 1; ; id++) {
            try (var connection = pool.getConnection();
                 var insert = connection.prepareStatement("INSERT INTO writes (client, id) VALUES (?, ?)")) {
                insert.setString(1, args[1]);
                insert.setLong(2, id);
                insert.executeUpdate();
                System.out.println("ack " + id);
            } catch (SQLException e) {
                System.out.println("error " + e.getMessage());
            }
            Thread.sleep(50);
        }
    }
}
